// Functions that take or give arrays of any type: PostgreSQL's anyarray and anyelement, which the tables of functions/ cannot
// say.
//
// Owner    the tables are constants in functions/*.cc
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/functions/function.h"
#include "weir/columnar/value_limit.h"

namespace weir::columnar {

// One row of a call.
struct ArrayRow {
  std::span<const Operand> arguments;
  uint32_t row;
  const Type& result;
  ColumnBuilder& out;  // takes one value
  RowErrors& errors;
  const ValueLimit& limit;

  bool is_null(size_t argument) const { return arguments[argument].is_null(row); }
  template <typename T>
  T get(size_t argument) const {
    return arguments[argument].get<T>(row);
  }
  // The elements of an argument that is an array, and the number of the first: an int2vector counts from 0.
  ColumnPtr elements(size_t argument) const;
  int32_t first_subscript(size_t argument) const {
    return arguments[argument].column().type.oid_alias == OidAlias::kVector ? 0 : 1;
  }
  // One value of an argument as a column.
  ColumnPtr value(size_t argument) const;
  void fail(SqlState state, std::string reason) const {
    out.add_null();
    errors.push_back({row, state, std::move(reason)});
  }
  // Whether the result may have `bytes`; if not, the row fails. A function whose result can be many times longer than its
  // arguments asks before it allocates.
  bool has_room(size_t bytes) const {
    std::optional<RowError> error = limit.check(row, out.heap_bytes(), bytes);
    if (error) fail(error->state, std::move(error->reason));
    return !error;
  }
};

struct ArrayFunction {
  std::string_view name;
  size_t arguments_min;
  size_t arguments_max;
  // Casts the arguments to what the function takes and says what it gives. Errors: it does not take such ones.
  Result<Type> (*resolve)(std::string_view name, std::vector<ExpressionPtr>& arguments);
  void (*run)(const ArrayRow& row);
  bool is_strict = true;  // NULL when an argument is NULL
};

std::span<const ArrayFunction> array_functions();  // what is done with arrays
// Arrays made of something else, and functions of any number of arguments:
std::span<const ArrayFunction> series_functions();
std::span<const ArrayFunction> regex_array_functions();
std::span<const ArrayFunction> quoting_array_functions();
std::span<const ArrayFunction> json_builders();
std::span<const ArrayFunction> time_constructors();
std::span<const ArrayFunction> statistics_functions();

// Null when arrays have nothing to do with it.
const ArrayFunction* find_array_function(std::string_view name, std::span<const ExpressionPtr> arguments);
Result<ExpressionPtr> make_array_call(const ArrayFunction& function, std::vector<ExpressionPtr> arguments);

// Parts of resolve.
std::unexpected<Error> undefined_function(std::string_view name, const std::vector<ExpressionPtr>& arguments);
// `arguments[index]` as `type`, as PostgreSQL does it by itself.
Result<void> convert(std::vector<ExpressionPtr>& arguments, size_t index, Type type);
// `arguments[index]` as an array; a literal becomes one of `element`, or of text.
Result<Type> convert_to_array(std::string_view name, std::vector<ExpressionPtr>& arguments, size_t index,
                              TypeKind element = TypeKind::kUnknown);

}  // namespace weir::columnar
