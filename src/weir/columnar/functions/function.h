// The implementation of a SQL function: an entry in its family's table, with a kernel that computes a column at a time.
//
// Owner: the function tables are constants defined in functions/*.cc. `find_function` resolves a call, and `apply` builds the
// expression.
//
// Invariants: a kernel may compute unselected rows, whose values are unspecified, but it reports errors only for rows that are
// selected and not NULL.
#pragma once

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

inline constexpr size_t kParametersMax = 7;

// An evaluated argument: a column, or one constant for all rows. At least one argument of a call is a column.
class Operand {
 public:
  Operand() = default;
  Operand(const Column* column, bool is_constant) : column_(column), mask_(is_constant ? 0 : ~uint32_t{0}) {}

  const Column& column() const { return *column_; }
  bool is_constant() const { return mask_ == 0; }
  bool is_null(uint32_t row) const { return column_->is_null(row & mask_); }
  template <typename T>
  T get(uint32_t row) const {
    if constexpr (std::is_same_v<T, std::string_view>) {
      return column_->text(row & mask_);
    } else {
      return column_->get<T>(row & mask_);
    }
  }
  // The contiguous values, for loops that the compiler vectorizes. A constant has only one.
  template <typename T>
  const T* values() const {
    return reinterpret_cast<const T*>(column_->fixed.data());
  }

 private:
  const Column* column_ = nullptr;
  uint32_t mask_ = 0;
};

// The inputs and outputs of one kernel invocation.
struct Frame {
  std::span<const Operand> arguments;
  // The caller sets the type and the row count, and for a strict function also the rows in which an argument is NULL. The kernel
  // fills `fixed`, or `ends` and `heap`.
  Column& result;
  Selection selected;
  RowErrors& errors;

  // Allocates the result values for all rows.
  template <typename T>
  T* fixed() {
    result.fixed.resize(size_t{result.rows} * sizeof(T));
    return reinterpret_cast<T*>(result.fixed.data());
  }
  // Calls `visit` for each selected row whose result is not NULL so far, in ascending order.
  template <typename Visit>
  void each_row(Visit visit) {
    const uint32_t count = selected == nullptr ? result.rows : static_cast<uint32_t>(selected->size());
    for (uint32_t i = 0; i < count; ++i) {
      const uint32_t row = selected == nullptr ? i : (*selected)[i];
      if (!result.is_null(row)) visit(row);
    }
  }
  void set_null(uint32_t row);
  // Sets the row's result to NULL and records the error.
  void fail(uint32_t row, SqlState state, std::string reason);
};
using Kernel = void (*)(Frame&);

struct Function {
  std::string_view name;
  std::array<TypeKind, kParametersMax> parameters;  // unused entries are kUnknown
  TypeKind result;
  Kernel kernel;
  bool can_fail = true;          // if false, it may also be evaluated for unselected rows
  bool is_strict = true;         // the result is NULL if any argument is NULL
  bool checks_literals = false;  // a literal argument, such as a unit name, can be invalid; see check_literals
  // Replaces `name` in Expression::text(). Set when stored plans use `name` for an older definition with different results.
  std::string_view plan_name = {};
  // Increases when the results change. A stored plan keeps calling its revision, which moves to retired_functions().
  int revision = 1;

  size_t arity() const;
};

// Validates the literal arguments by calling the function once with zeros for the other arguments. An error fails the query
// instead of each row.
Result<void> check_literals(const Function& function, std::span<const ExpressionPtr> arguments);

// Formats a signature for error messages: "length(text)", or "text + integer" for an operator.
std::string signature_of(std::string_view name, std::span<const TypeKind> arguments);
bool is_operator(std::string_view name);

// The tables of all families.
std::span<const std::span<const Function>> function_families();
// Resolves an overload as PostgreSQL does. The caller casts the arguments to the parameter types.
Result<const Function*> find_function(std::string_view name, std::span<const TypeKind> arguments);

// The function with exactly this signature, which may be a retired one. Null if there is none.
const Function* find_kernel(std::string_view name, int revision, std::span<const TypeKind> parameters, TypeKind result);

// Builds a call. The arguments must have the parameter types; `result` can add a precision to the result type. A call with only
// literal arguments is folded, unless it fails: then the error is reported for the rows that reach it.
ExpressionPtr apply(const Function& function, std::vector<ExpressionPtr> arguments, Type result = {});

// The name of all cast functions. A cast has one argument, and its result is the target type, including the precision.
inline constexpr std::string_view kCast = "::";
// Null if the cast does not exist.
const Function* find_cast(TypeKind from, TypeKind to);
// Whether PostgreSQL applies the cast implicitly.
bool is_implicitly_castable(TypeKind from, TypeKind to);

// Returns the result type of CASE, COALESCE and similar constructs. `construct` starts the error message: "CASE types text and
// integer cannot be matched".
Result<Type> common_type(std::string_view construct, std::span<const ExpressionPtr> values);

}  // namespace weir::columnar
