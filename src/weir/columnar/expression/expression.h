// Expressions over the columns of a batch, bound and typed: what SQL's binder makes and operators evaluate.
//
// Owner    shared; never changed. Pure: no clock, no random numbers.
// Errors   of a row (division by zero, a cast that fails) are not errors of the query: they go into RowErrors, and the
//          row's value is NULL. CASE, AND, OR and COALESCE evaluate only the rows that get there.
// Types    the makers below apply PostgreSQL's rules: they find the function for the arguments' types, convert literals of
//          unknown type and add the casts that PostgreSQL adds by itself. Their errors have PostgreSQL's SQLSTATE, and
//          some have a hint in SqlDetail ("function lenght(text) does not exist; nearest: length(text)").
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

// The rows to evaluate, ascending; null: all of them.
using Selection = const std::vector<uint32_t>*;

class Expression {
 public:
  explicit Expression(Type type) : type_(type) {}
  virtual ~Expression() = default;
  const Type& type() const { return type_; }
  // The value of a literal, else null.
  virtual const Value* literal() const { return nullptr; }
  // Of a parameter: where its type is noted once its use has decided. Null for all others.
  virtual Type* parameter() const { return nullptr; }
  // False: no row of it is ever an error, so it may run over rows that do not need it.
  virtual bool can_fail() const { return true; }
  // Of a call of a function or an operator: its name, "=", and its arguments. Empty for all others.
  virtual std::string_view function() const { return {}; }
  virtual std::span<const std::shared_ptr<const Expression>> operands() const { return {}; }
  // Of the tree below it; the makers refuse more than kExpressionDepthMax.
  virtual uint32_t depth() const { return 1; }
  // Nodes of the tree, a shared subexpression once for each use; a long literal counts as several. Evaluation, text() and
  // substitute() take time in proportion to it.
  virtual uint64_t size() const { return 1; }

  // A column as long as the batch; rows that are not selected are unspecified.
  virtual ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const = 0;
  // The same text for the same meaning, whatever the person typed: what EXPLAIN shows and plans are compared by.
  virtual std::string text() const = 0;
  // Numbers of the columns that it reads are added to `columns`.
  virtual void collect_columns(std::vector<size_t>& columns) const = 0;
  // The same expression over other columns: column i becomes expression `by[i]`.
  virtual std::shared_ptr<const Expression> substitute(const std::vector<std::shared_ptr<const Expression>>& by) const = 0;

 private:
  Type type_;
};
using ExpressionPtr = std::shared_ptr<const Expression>;

// `name` is what text() says: it must tell this column from the others.
ExpressionPtr make_column(size_t index, Type type, std::string name);
ExpressionPtr make_literal(Value value);
// A value that is given later: NULL meanwhile. `type`, which outlives it, says what it is, or becomes what its use makes of it.
ExpressionPtr make_parameter(Type* type);
// An expression that becomes known later: `value` is filled before anything is evaluated, and substitute() then gives it as it
// is.
ExpressionPtr make_deferred(Type type, std::string text, std::shared_ptr<ExpressionPtr> value);
inline constexpr size_t kDeferredColumn = SIZE_MAX;  // what it says that it reads until then
// A function or an operator by its name: "lower", "+", "=", "||", "->>", "~~" (LIKE), "date_trunc", "coalesce", "and", "or",
// "not", "is null", "is not null", "is distinct from", "in" (the value, then the list).
Result<ExpressionPtr> make_call(std::string_view name, std::vector<ExpressionPtr> arguments);
// initcap() with the word boundaries of planner version 1. A view that stored its results needs the same ones to retract them.
Result<ExpressionPtr> make_initcap_v1(std::vector<ExpressionPtr> arguments);
// CAST(value AS type), also with `implicit`, where only the casts that PostgreSQL does by itself are allowed.
Result<ExpressionPtr> make_cast(ExpressionPtr value, Type type, bool implicit = false);
// value = ANY (array), or ALL: `comparison` is any operator that gives a boolean.
Result<ExpressionPtr> make_quantified(std::string_view comparison, ExpressionPtr value, ExpressionPtr array, bool is_all);
struct CaseBranch {
  ExpressionPtr condition;
  ExpressionPtr result;
};
// `otherwise` may be null: NULL. CASE x WHEN y is made with conditions x = y.
Result<ExpressionPtr> make_case(std::vector<CaseBranch> branches, ExpressionPtr otherwise);
// The value of an expression that reads no column; errors are those of its row.
Result<Value> constant(const Expression& expression);
// The same for constant folding, which is optional: nothing if the value exceeds what FoldingScope (value_limit.h) has left.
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
  kCollect,  // an array of all values: collection.h
};

// One aggregate of a GROUP BY.
struct Aggregate {
  AggregateKind kind;
  ExpressionPtr argument;  // null for count(*)
  bool is_distinct = false;
  ExpressionPtr filter;  // null: every row
  Type type;             // of the result
  std::string text() const;
};
// By SQL name; `argument` is null for count(*). sum(integer) is bigint, sum(bigint) numeric, avg(integers) numeric.
// Errors: as the makers above; kNotFound when no aggregate has that name.
Result<Aggregate> make_aggregate(std::string_view name, ExpressionPtr argument, bool is_distinct, ExpressionPtr filter);

}  // namespace weir::columnar
