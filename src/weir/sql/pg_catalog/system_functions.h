// Functions with the numbers that PostgreSQL 15 has for them: those that can be called here, and those that its types are made
// of.
//
// Owner    constants: made once, never changed
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/pg_catalog/system_types.h"

namespace weir::sql {

struct SystemFunction {
  int64_t oid;
  std::string_view name;
  std::vector<const SystemType*> arguments;
  const SystemType* result;
  char kind = 'f';        // as in pg_proc: also 'a' for an aggregate, 'w' for a window function
  char volatility = 'i';  // 's', 'v'
  bool is_strict = true;  // NULL when an argument is NULL
  bool returns_set = false;
  bool is_variadic = false;  // the last argument may come many times

  std::string arguments_text() const;  // "text, integer"
};

std::span<const SystemFunction> system_functions();  // by name
const SystemFunction* system_function(int64_t oid);  // null: there is none
std::span<const SystemFunction> system_functions(std::string_view name);

}  // namespace weir::sql
