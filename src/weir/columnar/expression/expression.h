// Bound, typed expressions over the columns of a batch. The SQL binder creates them and operators evaluate them.
//
// The make_ functions apply PostgreSQL's type rules: they resolve overloads, convert untyped literals and add implicit casts.
// Their errors have PostgreSQL's SQLSTATE, and some have a hint in SqlDetail.
//
// Owner: shared and immutable. Evaluation is deterministic: it uses no clock and no random numbers.
//
// Errors: a row error, such as a division by zero or a failed cast, is appended to RowErrors and makes the row's value NULL; it
// does not fail the evaluation. CASE, AND, OR and COALESCE evaluate an operand only for the rows that reach it.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/sql_state.h"
#include "weir/columnar/batch.h"

namespace weir::columnar {

struct RowError {
  uint32_t row;
  SqlState state;
  std::string reason;  // "division by zero"
};
using RowErrors = std::vector<RowError>;  // a row may have several; the first is the one that PostgreSQL would report

inline constexpr uint32_t kExpressionDepthMax = 1000;

// The indexes of the rows to evaluate, ascending. Null selects all rows.
using Selection = const std::vector<uint32_t>*;

struct ExpressionForm;  // expression_form.h

class Expression {
 public:
  explicit Expression(Type type) : type_(type) {}
  virtual ~Expression() = default;
  const Type& type() const { return type_; }
  // The value of a literal; null for other expressions.
  virtual const Value* literal() const { return nullptr; }
  // For a parameter, the location where its inferred type is recorded; null for other expressions.
  virtual Type* parameter() const { return nullptr; }
  // If false, no row can produce an error, so the expression may also be evaluated for unselected rows.
  virtual bool can_fail() const { return true; }
  // For a function or operator call, its name (such as "=") and its arguments; empty for other expressions.
  virtual std::string_view function() const { return {}; }
  virtual std::span<const std::shared_ptr<const Expression>> operands() const { return {}; }
  // The depth of the tree. The make_ functions reject more than kExpressionDepthMax.
  virtual uint32_t depth() const { return 1; }
  // The number of nodes, counting a shared subexpression once per use and a long literal as several. Evaluation, text() and
  // substitute() take time proportional to it.
  virtual uint64_t size() const { return 1; }

  virtual ExpressionForm form() const;

  // Returns a column as long as the batch. The values of unselected rows are unspecified.
  virtual ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const = 0;
  // The canonical text, independent of the spelling in the query. EXPLAIN shows it and stored plans are compared by it, so it
  // must not change within a planner version.
  virtual std::string text() const = 0;
  // Adds the indexes of the referenced columns to `columns`.
  virtual void collect_columns(std::vector<size_t>& columns) const = 0;
  // A copy of the expression in which column i is replaced by `by[i]`.
  virtual std::shared_ptr<const Expression> substitute(const std::vector<std::shared_ptr<const Expression>>& by) const = 0;

 private:
  Type type_;
};
using ExpressionPtr = std::shared_ptr<const Expression>;

// Creates a column reference. Its text() is `name`, which must be unique among the input columns.
ExpressionPtr make_column(size_t index, Type type, std::string name);
ExpressionPtr make_literal(Value value);
// A parameter placeholder, which evaluates to NULL. `type` must outlive it; if the type is unknown, the first cast sets it.
ExpressionPtr make_parameter(Type* type);
// Creates a placeholder for an expression that is bound later. `value` must be set before evaluation; substitute() then returns
// that expression unchanged.
ExpressionPtr make_deferred(Type type, std::string text, std::shared_ptr<ExpressionPtr> value);
inline constexpr size_t kDeferredColumn = SIZE_MAX;  // the column index that the placeholder reports
// Calls a function or operator by name: "lower", "+", "=", "||", "->>", "~~" (LIKE), "date_trunc", "coalesce", "and", "or",
// "not", "is null", "is not null", "is distinct from", "in" (the value, then the list).
Result<ExpressionPtr> make_call(std::string_view name, std::vector<ExpressionPtr> arguments);
// Like make_call(), but literal arguments are validated only for the rows that reach them, without check_literals(). As in
// PostgreSQL, a row with a NULL argument then has no error.
Result<ExpressionPtr> make_unchecked_call(std::string_view name, std::vector<ExpressionPtr> arguments);
// Calls initcap() with the word boundaries of planner version 1. A view created by that version must recompute identical values
// in order to retract its stored rows.
Result<ExpressionPtr> make_initcap_v1(std::vector<ExpressionPtr> arguments);
// CAST(value AS type). With `implicit`, only PostgreSQL's implicit casts are allowed.
Result<ExpressionPtr> make_cast(ExpressionPtr value, Type type, bool implicit = false);
// TRY_CAST: a cast that returns NULL for a value that it cannot convert. Errors of its argument remain errors. Fails if the types
// have no cast.
Result<ExpressionPtr> make_try_cast(ExpressionPtr value, Type type);
// value = ANY (array), or ALL. `comparison` is any operator that returns a boolean.
Result<ExpressionPtr> make_quantified(std::string_view comparison, ExpressionPtr value, ExpressionPtr array, bool is_all);
struct CaseBranch {
  ExpressionPtr condition;
  ExpressionPtr result;
};
// A null `otherwise` means ELSE NULL. The caller rewrites CASE x WHEN y into conditions x = y.
Result<ExpressionPtr> make_case(std::vector<CaseBranch> branches, ExpressionPtr otherwise);
// Evaluates an expression that references no column. A row error is returned as the error.
Result<Value> constant(const Expression& expression);
// Like `constant`, but for optional constant folding. Returns nullopt if the value exceeds the remaining budget of the
// FoldingScope (value_limit.h).
Result<std::optional<Value>> folded_value(const Expression& expression);

enum class AggregateKind : uint8_t {
  kCountRows,
  kCount,
  kSum,
  kAverage,
  kMin,
  kMax,
  kBoolAnd,
  kBoolOr,
  kCollect,   // an array of all values: collection.h
  kExtended,  // defined by Aggregate::extension
};

struct AggregateExtension;  // aggregate_extension.h

// One aggregate of a GROUP BY.
struct Aggregate {
  AggregateKind kind;
  ExpressionPtr argument;  // null for count(*)
  bool is_distinct = false;
  ExpressionPtr filter;                                      // null if there is no FILTER clause
  Type type;                                                 // the result type
  std::shared_ptr<const AggregateExtension> extension = {};  // kExtended; it refers to no column
  std::string text() const;
};
// Resolves an aggregate by its SQL name; `argument` is null for count(*). sum(integer) returns bigint; sum(bigint) and the avg of
// integers return numeric.
// Errors: the same as make_call(), and kNotFound if no aggregate has that name.
Result<Aggregate> make_aggregate(std::string_view name, ExpressionPtr argument, bool is_distinct, ExpressionPtr filter);

}  // namespace weir::columnar
