// Polymorphic functions that take or return arrays (PostgreSQL's anyarray and anyelement), and variadic functions. The fixed
// signatures of function.h cannot express them.
//
// Owner: the function tables are constants defined in functions/*.cc.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/functions/function.h"
#include "weir/columnar/value_limit.h"

namespace weir::columnar {

// The arguments and the output of a call, for one row.
struct ArrayRow {
  std::span<const Operand> arguments;
  uint32_t row;
  const Type& result;
  ColumnBuilder& out;  // the function appends exactly one value
  RowErrors& errors;
  const ValueLimit& limit;

  bool is_null(size_t argument) const { return arguments[argument].is_null(row); }
  template <typename T>
  T get(size_t argument) const {
    return arguments[argument].get<T>(row);
  }
  // The elements of an array argument, and its lower bound, which is 0 for an int2vector.
  ColumnPtr elements(size_t argument) const;
  int32_t first_subscript(size_t argument) const {
    return arguments[argument].column().type.oid_alias == OidAlias::kVector ? 0 : 1;
  }
  // This row's value of an argument, as a one-row column.
  ColumnPtr value(size_t argument) const;
  void fail(SqlState state, std::string reason) const {
    out.add_null();
    errors.push_back({row, state, std::move(reason)});
  }
  // Whether a result of `bytes` is within the limit; if not, fails the row. A function whose result can be much larger than its
  // arguments must call this before it allocates.
  bool check_result_size(size_t bytes) const {
    std::optional<RowError> error = limit.check(row, out.heap_bytes(), bytes);
    if (error) fail(error->state, std::move(error->reason));
    return !error;
  }
};

struct ArrayFunction {
  std::string_view name;
  size_t arguments_min;
  size_t arguments_max;
  // Casts the arguments to the parameter types and returns the result type. Fails if the argument types do not match.
  Result<Type> (*resolve)(std::string_view name, std::vector<ExpressionPtr>& arguments);
  void (*run)(const ArrayRow& row);
  bool is_strict = true;  // the result is NULL if any argument is NULL
};

std::span<const ArrayFunction> array_functions();  // operations on arrays
// Functions that build arrays from other values, and variadic functions.
std::span<const ArrayFunction> series_functions();
std::span<const ArrayFunction> regex_array_functions();
std::span<const ArrayFunction> quoting_array_functions();
std::span<const ArrayFunction> json_builders();
std::span<const ArrayFunction> time_constructors();
std::span<const ArrayFunction> statistics_functions();

// Returns null if the call does not resolve to one of these functions.
const ArrayFunction* find_array_function(std::string_view name, std::span<const ExpressionPtr> arguments);
Result<ExpressionPtr> make_array_call(const ArrayFunction& function, std::vector<ExpressionPtr> arguments);

// Helpers for `resolve`.
std::unexpected<Error> undefined_function(std::string_view name, const std::vector<ExpressionPtr>& arguments);
// Implicitly casts `arguments[index]` to `type`.
Result<void> convert(std::vector<ExpressionPtr>& arguments, size_t index, Type type);
// Requires `arguments[index]` to be an array. An untyped literal becomes an array of `element`, or of text by default.
Result<Type> convert_to_array(std::string_view name, std::vector<ExpressionPtr>& arguments, size_t index,
                              TypeKind element = TypeKind::kUnknown);

// Values of `resolve`. The arguments are an array, an array and an integer, or texts; the result is that array, or text[].
Result<Type> one_array(std::string_view name, std::vector<ExpressionPtr>& arguments);
Result<Type> array_and_integer(std::string_view name, std::vector<ExpressionPtr>& arguments);
Result<Type> texts_to_texts(std::string_view name, std::vector<ExpressionPtr>& arguments);
// Like `resolve`, with another result type.
template <auto resolve, TypeKind kind, TypeKind element = TypeKind::kUnknown>
Result<Type> returning(std::string_view name, std::vector<ExpressionPtr>& arguments) {
  WEIR_CHECK(resolve(name, arguments));
  return Type{.kind = kind, .element = element};
}

}  // namespace weir::columnar
