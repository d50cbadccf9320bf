// Binds the syntax tree of an expression to a typed columnar expression: resolves names to columns, resolves functions by their
// argument types, and folds constants.
//
// Owner: the planner of one query. A Binder resolves names in a single Scope.
//
// Errors: kInvalidArgument, positioned at the invalid expression.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/columnar/expression/collection.h"
#include "weir/columnar/expression/expression.h"
#include "weir/sql/binder/expression/scope.h"
#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"
#include "weir/sql/planner_rules.h"

namespace weir::sql {

using columnar::ExpressionPtr;

class BindContext;

// The keys and aggregates of a grouped query. During binding they are numbered after the columns of the scope, keys first.
struct Grouping {
  std::vector<ExpressionPtr> keys;
  std::vector<columnar::Aggregate> aggregates;
  std::map<std::string, size_t, std::less<>> positions;  // the position of each key and aggregate, by expression text
  std::map<std::string, std::vector<columnar::SortKey>> collection_orders = {};  // by FILTER; see Binder::collection_order()
  // The columns that the keys determine may be used without an aggregate. If one is, the query is bound again with it as a key.
  std::set<size_t> dependent_columns = {};
  std::set<size_t> used_dependent_columns = {};
  BindContext* input_context = nullptr;  // for the subqueries in the arguments of aggregates; null rejects them

  // Returns false if the key is already present.
  bool add_key(ExpressionPtr key);
};

// Whether the result of the aggregate has its values in an order.
bool is_collecting_aggregate(std::string_view name);

columnar::SortOrder sort_order_of(const OrderItem& item);

class Binder;

// Binds the constructs that are not expressions over the current row, such as subqueries and window functions. Each becomes a
// column of the plan after the clause is bound (clause_planner.h). A Binder without a context rejects them.
class BindContext {
 public:
  virtual ~BindContext() = default;
  // `expr` contains a subquery. `is_condition` means that only the rows for which it is true are needed.
  virtual Result<ExpressionPtr> bind_subquery(const Expr& expr, Binder& binder, bool is_condition) = 0;
  // Binds a call that has an OVER clause.
  virtual Result<ExpressionPtr> bind_window_call(const Expr& expr, Binder& binder) = 0;
  // Binds a set-returning function, such as unnest or generate_series.
  virtual Result<ExpressionPtr> bind_set_function(const Expr& expr, ExpressionPtr array, Binder& binder) = 0;
  // Binds a call that has its own meaning in MATCH_RECOGNIZE. Returns null to have it bound as usual.
  virtual Result<ExpressionPtr> bind_pattern_call(const Expr&, Binder&) { return nullptr; }
  // Resolves a name in the enclosing queries. Returns null if they have no such column.
  virtual Result<ExpressionPtr> outer_column(const Expr& name) = 0;
  virtual PlannerRules rules() const = 0;
  // Whether the query is that of a view, a sink or an alert.
  virtual bool is_stored_query() const = 0;
  // Functions and casts that read the catalog, such as pg_get_viewdef() and ::regclass. They return null for any other name.
  virtual Result<ExpressionPtr> catalog_call(std::string_view name, std::vector<ExpressionPtr>& arguments) = 0;
  virtual Result<ExpressionPtr> catalog_cast(const ExpressionPtr& value, std::string_view type) = 0;
};

class Binder {
 public:
  // `clause` names the clause in errors, such as "WHERE". With a `grouping`, aggregates are allowed and are added to it.
  Binder(const SourceText& text, const Scope& scope, std::string_view clause, Grouping* grouping = nullptr,
         BindContext* context = nullptr)
      : text_(text), scope_(scope), clause_(clause), grouping_(grouping), context_(context) {}

  // Binds any expression. An untyped literal may remain untyped.
  Result<ExpressionPtr> value(const Expr& expr);
  // Binds an output column. An untyped literal becomes text.
  Result<ExpressionPtr> column_value(const Expr& expr);
  // Binds a column of the scope that * at `at` stands for, in a grouped query.
  Result<ExpressionPtr> grouped_column(size_t column, Span at, std::optional<columnar::TypeKind> merged_kind);
  // Binds a condition and returns its conjuncts.
  Result<std::vector<ExpressionPtr>> conditions(const Expr& expr);
  // Resolves a column reference to its index.
  Result<size_t> column(const Expr& name) const;
  // Binds an ORDER BY inside an expression.
  Result<std::vector<columnar::SortKey>> order(const std::vector<OrderItem>& items);
  // Binds a subexpression of the expression that is being bound. For use by BindContext.
  Result<ExpressionPtr> bind_operand(const Expr& expr) { return bind(expr); }
  // The window of an aggregate call. `add` returns the value of a simple aggregate over its frame.
  struct AggregateWindow {
    const std::vector<columnar::SortKey>& order;
    FunctionRef<ExpressionPtr(columnar::Aggregate)> add;
  };
  // Binds an aggregate call that has an OVER clause.
  Result<ExpressionPtr> window_aggregate(const Expr& expr, const AggregateWindow& window);
  // Binds an aggregate that is not computed from other aggregates.
  Result<columnar::Aggregate> aggregate_of(const Expr& expr);
  Result<ExpressionPtr> filter_of(const Expr& expr);  // null without FILTER
  // Binds a set-returning function as the array of its rows. A non-empty `function` replaces the name in `expr`.
  Result<ExpressionPtr> set_function_array(const Expr& expr, std::string_view function = {});

  // The order in which window functions receive their rows; empty if there is none.
  std::vector<columnar::SortKey> window_input_order() const;
  const SourceText& text() const { return text_; }

 private:
  struct UngroupedColumn {  // a column reference outside any aggregate
    Span at;
    size_t column;
  };

  // bind_expr.cc
  Result<ExpressionPtr> bind(const Expr& expr);
  Result<ExpressionPtr> bind_node(const Expr& expr);
  Result<ExpressionPtr> name(const Expr& expr);
  Result<std::vector<ExpressionPtr>> bind_all(const std::vector<ExprPtr>& exprs);
  Result<ExpressionPtr> locate_error(const Expr& expr, Span at, Result<ExpressionPtr> result) const;
  Result<ExpressionPtr> call(const Expr& expr, Span at, std::string_view function, std::vector<ExpressionPtr> arguments) const;
  Result<ExpressionPtr> parameter(const Expr& expr) const;
  Result<ExpressionPtr> infix(const Expr& expr);
  Result<ExpressionPtr> like(const Expr& expr);
  Result<ExpressionPtr> quantified(const Expr& expr);
  Result<ExpressionPtr> between(const Expr& expr);
  Result<ExpressionPtr> in(const Expr& expr);
  // The row as a JSON object, if `expr` is the name of a relation or name.*; otherwise null.
  Result<ExpressionPtr> row_as_json(const Expr& expr);
  Result<ExpressionPtr> json_operand(const Expr& expr);
  Result<ExpressionPtr> compare_rows(const Identifier& comparison, const Expr& left, const Expr& right);
  Result<ExpressionPtr> in_rows(const Expr& expr);
  Result<ExpressionPtr> case_of(const Expr& expr);
  Result<ExpressionPtr> field(const Expr& expr);
  Result<ExpressionPtr> subquery(const Expr& expr);
  // bind_call.cc
  Result<ExpressionPtr> function(const Expr& expr);
  Result<ExpressionPtr> cast(const Expr& expr);
  Result<ExpressionPtr> cast_operand(const Expr& expr, const columnar::Type& type);
  // bind_derived_call.cc
  // Binds a function that is defined by casts, operators or the clock, such as date(x). Returns null for any other call.
  Result<ExpressionPtr> derived_call(const Expr& expr, const std::vector<ExpressionPtr>& arguments) const;
  // bind_user_call.cc
  // Binds random() or a user-defined function. Returns null for any other name.
  Result<ExpressionPtr> scoped_call(const Expr& expr, std::vector<ExpressionPtr>& arguments) const;
  // bind_aggregate.cc
  Result<ExpressionPtr> aggregate(const Expr& expr);
  Result<void> check_aggregate(const Expr& expr) const;
  Result<ExpressionPtr> add_aggregate(const Expr& expr, Result<columnar::Aggregate> one);
  // An aggregate that is computed from other aggregates.
  Result<ExpressionPtr> composite_aggregate(const Expr& expr);
  bool reads_only_outer_columns(std::initializer_list<ExpressionPtr> values) const;
  Result<std::vector<columnar::SortKey>> collection_order(const Expr& expr, const ExpressionPtr& value);
  Result<ExpressionPtr> collect_values(const Expr& expr, ExpressionPtr value, std::vector<columnar::SortKey> order,
                                       bool has_nulls);
  Result<ExpressionPtr> string_aggregate(const Expr& expr, ExpressionPtr value, std::vector<columnar::SortKey> order);
  Result<ExpressionPtr> variance(const Expr& expr);
  Result<ExpressionPtr> sum_of_squares(const Expr& expr, const ExpressionPtr& value, const ExpressionPtr& filter);
  Result<ExpressionPtr> percentile(const Expr& expr);
  Result<ExpressionPtr> regression_aggregate(const Expr& expr);
  Result<ExpressionPtr> json_object_aggregate(const Expr& expr);

  PlannerRules rules() const { return context_ == nullptr ? PlannerRules() : context_->rules(); }
  bool has_tool_queries() const;
  // The time of the statement.
  ExpressionPtr current_time() const;
  ExpressionPtr match_grouping_key(ExpressionPtr result, size_t ungrouped_before);
  // A column of the scope, after it has been added to `ungrouped_`. See ScopeColumn::merged_kind.
  Result<ExpressionPtr> scope_column(size_t column, std::optional<columnar::TypeKind> merged_kind);
  Result<void> check_grouped(const Expr& expr) const;

  const SourceText& text_;
  const Scope& scope_;
  std::string_view clause_;
  Grouping* grouping_;
  BindContext* context_;
  bool in_aggregate_ = false;
  const AggregateWindow* window_ = nullptr;  // during window_aggregate()
  const Expr* condition_ = nullptr;          // the current conjunct; only the rows for which it is true are needed
  std::vector<UngroupedColumn> ungrouped_;
  std::vector<size_t> aggregated_columns_;  // that the current aggregate reads, also through its subqueries
};

// Evaluates an expression that reads no column. Its error, or that of the evaluation, is positioned at `at`.
Result<columnar::Value> constant_at(const SourceText& text, Span at, const Result<ExpressionPtr>& expression);
// The value of the quoted literal `written` as `type`.
Result<columnar::Value> bind_constant(const SourceText& text, const Identifier& written, const columnar::Type& type);
// Resolves a type name.
Result<columnar::Type> bind_type(const SourceText& text, const TypeName& name);
// These classify a function by name, without regard to its arguments.
bool is_aggregate_name(std::string_view name);
bool is_window_function_name(std::string_view name);
bool returns_set(std::string_view function);
// Whether `function` is the name of a type that can be called like a function.
bool is_cast_function(std::string_view function);
// Whether `function` is a set-returning function whose rows have a key and a value.
bool returns_pairs(std::string_view function);
inline constexpr std::string_view kRegexpMatches = "regexp_matches";  // returns arrays, which the plan carries as text

// Appends the operands of nested ANDs, or `expr` itself.
void collect_conjuncts(const Expr& expr, std::vector<const Expr*>& conjuncts);

}  // namespace weir::sql
