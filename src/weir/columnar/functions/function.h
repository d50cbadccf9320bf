// A function of SQL from the inside: a row in the table of its family, with a kernel that fills a column at a time.
//
// Owner    the tables are constants in functions/*.cc; find_function chooses among them, apply makes the expression.
// Kernels  a kernel may compute rows that nobody asked for (what lies there is then of no matter), but reports errors only for
//          rows that are selected and not NULL.
#pragma once

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

inline constexpr size_t kParametersMax = 4;

// An argument while its call is evaluated: a column, or one value that stands for all rows. Of the arguments of a call one at
// least is a column.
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
  // The values one after another, for loops that the compiler makes into vector instructions. Of a constant there is one.
  template <typename T>
  const T* values() const {
    return reinterpret_cast<const T*>(column_->fixed.data());
  }

 private:
  const Column* column_ = nullptr;
  uint32_t mask_ = 0;
};

// One evaluation of one call.
struct Frame {
  std::span<const Operand> arguments;
  // Its type and number of rows are set. For a strict function its NULLs are set too: rows where an argument is NULL. The kernel
  // fills `fixed`, or `ends` and `heap`.
  Column& result;
  Selection selected;
  RowErrors& errors;

  // Room for the result of every row.
  template <typename T>
  T* fixed() {
    result.fixed.resize(size_t{result.rows} * sizeof(T));
    return reinterpret_cast<T*>(result.fixed.data());
  }
  // Calls `visit` with each selected row whose result is not NULL by now, ascending.
  template <typename Visit>
  void each_row(Visit visit) {
    const uint32_t count = selected == nullptr ? result.rows : static_cast<uint32_t>(selected->size());
    for (uint32_t i = 0; i < count; ++i) {
      const uint32_t row = selected == nullptr ? i : (*selected)[i];
      if (!result.is_null(row)) visit(row);
    }
  }
  void set_null(uint32_t row);
  // The row's result becomes NULL, and the person learns why.
  void fail(uint32_t row, SqlState state, std::string reason);
};
using Kernel = void (*)(Frame&);

struct Function {
  std::string_view name;
  std::array<TypeKind, kParametersMax> parameters;  // those behind the last are kUnknown
  TypeKind result;
  Kernel kernel;
  bool can_fail = true;          // false: it may run over rows that do not need it
  bool is_strict = true;         // NULL when an argument is NULL
  bool checks_literals = false;  // its literals can be wrong by themselves (the name of a unit): try_literals finds it
  // Replaces `name` in Expression::text(). Set when stored plans use `name` for an older definition with different results.
  std::string_view plan_name = {};

  size_t arity() const;
};

// Calls the function once with zeros for those arguments that are no literals. The error is one of the query, not of its rows.
Result<void> check_literals(const Function& function, std::span<const ExpressionPtr> arguments);

// "length(text)"; "text + integer" for operators.
std::string signature_of(std::string_view name, std::span<const TypeKind> arguments);
bool is_operator(std::string_view name);

// The tables of all families.
std::span<const std::span<const Function>> function_families();
// The function that PostgreSQL would choose for arguments of these types; the caller converts them to its parameters.
Result<const Function*> find_function(std::string_view name, std::span<const TypeKind> arguments);

// `function` of arguments that have its parameters' types; `result` is its result's type with a precision, if there is one. A
// call of literals is computed here and now, unless it fails: then its error belongs to the rows that get there.
ExpressionPtr apply(const Function& function, std::vector<ExpressionPtr> arguments, Type result = {});

// Casts are functions by this name: of one argument, with the type asked for as result, precision included.
inline constexpr std::string_view kCast = "::";
// Null when there is none.
const Function* find_cast(TypeKind from, TypeKind to);
// Whether PostgreSQL does it without being asked.
bool is_implicitly_castable(TypeKind from, TypeKind to);

// The type that CASE, COALESCE and the like give to these values; `what` begins the error: "CASE types text and integer cannot be
// matched".
Result<Type> common_type(std::string_view what, std::span<const ExpressionPtr> values);

}  // namespace weir::columnar
