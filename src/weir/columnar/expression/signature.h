// The signatures of the functions, for pg_proc. Each function table has a list_...() function next to it that appends its rows.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

#include "weir/columnar/type.h"

namespace weir::columnar {

struct Signature {
  std::string_view name;
  std::vector<TypeKind> arguments = {};  // kUnknown where the table does not state the type
  TypeKind result = TypeKind::kUnknown;  // likewise
  char kind = 'f';                       // as in pg_proc: also 'a' for an aggregate, 'w' for a window function
  char volatility = 'i';                 // 'i' immutable, 's' stable, 'v' volatile
  bool is_strict = false;
  bool returns_set = false;
  bool is_variadic = false;
};
using Signatures = std::vector<Signature>;

// Appends `function` once for each number of untyped arguments, or as a variadic function if there are many.
inline void list_arities(Signatures& list, Signature function, size_t arguments_min, size_t arguments_max) {
  constexpr size_t kFixedArgumentsMax = 8;
  function.is_variadic = arguments_max > kFixedArgumentsMax;
  const size_t last = function.is_variadic ? std::max<size_t>(arguments_min, 1) : arguments_max;
  for (size_t count = function.is_variadic ? last : arguments_min; count <= last; ++count) {
    function.arguments.resize(count, TypeKind::kUnknown);
    list.push_back(function);
  }
}

void list_basic_aggregates(Signatures& list);  // aggregate.cc
// These include operators.
void list_special_forms(Signatures& list);     // make_call.cc
void list_array_functions(Signatures& list);   // array_call.cc
void list_scalar_functions(Signatures& list);  // make_call.cc

}  // namespace weir::columnar
