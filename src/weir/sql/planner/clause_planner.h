// Plans the subqueries, window functions and set-returning functions in one clause, such as the select list or WHERE. These
// cannot be evaluated from a single row, so binding replaces each with a placeholder. apply() then adds plan nodes that compute
// their values as additional columns, and points the placeholders to those columns.
//
// Owner: QueryPlanner, while it binds the clause.
//
// Invariants: the caller binds all expressions, then calls `apply`, then calls substitute() on every bound expression. For WHERE
// and HAVING, it calls `bind_filter` and `apply_filter` instead.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/planner/time_condition.h"

namespace weir::sql {

class ClausePlanner final : public BindContext {
 public:
  // `allows_windows` allows window functions and set-returning functions in the clause.
  ClausePlanner(QueryPlanner& planner, OuterReferences* outer, bool allows_windows, std::string_view clause)
      : planner_(planner), outer_(outer), allows_windows_(allows_windows), clause_(clause) {}

  Result<ExpressionPtr> bind_subquery(const Expr& expr, Binder& binder, bool is_condition) override;
  Result<ExpressionPtr> bind_window_call(const Expr& expr, Binder& binder) override;
  Result<ExpressionPtr> bind_set_function(const Expr& expr, ExpressionPtr array, Binder& binder) override;
  Result<ExpressionPtr> outer_column(const Expr& name) override;
  PlannerRules rules() const override { return planner_.rules(); }
  bool is_stored_query() const override { return planner_.is_stored_query(); }
  Result<ExpressionPtr> catalog_call(std::string_view name, std::vector<ExpressionPtr>& arguments) override;
  Result<ExpressionPtr> catalog_cast(const ExpressionPtr& value, std::string_view type) override;

  // Returns `plan` extended with a column for each placeholder. `by[i]` is the expression over `plan` that replaces input column
  // i of the bound expressions. In a correlated subquery, `outer_columns` are the columns of `plan` that hold values of the outer
  // query; they are added to every PARTITION BY, so that a window never spans different outer values.
  // With `adds_position` and a set-returning call, the last column numbers the rows of each call.
  PlanPtr apply(PlanPtr plan, const std::vector<ExpressionPtr>& by, const std::vector<size_t>& outer_columns = {},
                bool adds_position = false);
  // For ON of an outer join: extends each side by the subqueries that read only that side, and converts `conditions` to the
  // join of the results. Returns false if a subquery reads both sides. Defined in clause_subquery.cc.
  bool apply_to_sides(PlanPtr& left, PlanPtr& right, std::vector<ExpressionPtr>& conditions);
  // Makes `apply` keep only the first row of each `partition`, before the set-returning calls.
  void keep_first_rows(std::vector<ExpressionPtr> partition, std::vector<columnar::SortKey> order);
  // Defined in clause_filter.cc. `binder` must have this object as its context.
  Result<void> bind_filter(const Expr& condition, Binder& binder);
  // Returns the rows of `plan` that satisfy the condition, extended as by `apply`. An empty `by` leaves the columns as they are.
  Result<PlanPtr> apply_filter(PlanPtr plan, const std::vector<ExpressionPtr>& by, Span at);
  // The input columns that the filter and the subqueries read, possibly with duplicates and kDeferredColumn.
  std::vector<size_t> input_columns() const;

  // The columns that GROUPING() refers to during binding.
  struct GroupingColumns {
    size_t first_key = 0;
    size_t key_count = 0;
    bool has_flags = false;  // the keys are followed by an integer for each, which is 1 if the row's grouping set omits the key
  };
  void allow_grouping_calls(GroupingColumns columns) { grouping_columns_ = columns; }

  // Whether one input row can produce several.
  bool has_set_returning_calls() const { return !set_returning_calls_.empty(); }
  // Whether binding met a column of the enclosing query that is not yet in the scope.
  bool lacks_outer_columns() const { return lacks_outer_columns_; }
  bool is_empty() const { return subqueries_.empty() && windows_.empty() && set_returning_calls_.empty(); }

 private:
  // The target of a placeholder. It is empty until apply() stores the expression that reads the computed column.
  using Slot = std::shared_ptr<ExpressionPtr>;

  struct Subquery {
    Expr::Kind kind;
    bool is_condition;
    Query query;
    OuterReferences outer;
    std::string domain;  // if correlated, the plan leaf that supplies the distinct outer values
    // For `left IN (SELECT right ...)`, both cast to a common type. Only a condition can have several.
    std::vector<ExpressionPtr> left;
    std::vector<ExpressionPtr> right;
    columnar::Type type;  // the result type
    Slot slot;
    // For ANY or ALL: "min", "max" or both, if they decide the comparison together with whether a value is NULL.
    std::vector<std::string_view> bounds = {};
  };
  struct Window {
    std::vector<ExpressionPtr> partition;
    std::vector<columnar::SortKey> order;
    streams::RankFunction function;
    std::vector<ExpressionPtr> arguments;  // the arguments that `function` refers to by column index, in order
    Slot slot;
  };
  struct SetReturningCall {
    ExpressionPtr array;
    Slot slot;
  };

  static bool has_same_window(const Window& a, const Window& b);
  Result<ExpressionPtr> bind_grouping_call(const std::vector<ExpressionPtr>& arguments) const;
  Result<void> bind_in(const Expr& expr, Binder& binder, Subquery& subquery) const;
  // Joins the subquery's result to `plan`. A correlated subquery takes its outer values from `outer_rows`, which must contain
  // every row of `plan`, with the same leading columns. Defined in clause_subquery.cc.
  PlanPtr attach(PlanPtr plan, const PlanPtr& outer_rows, const std::vector<ExpressionPtr>& by, Subquery& subquery) const;
  PlanPtr attach_exists(const PlanPtr& plan, Subquery& subquery, std::vector<streams::JoinKey> keys) const;
  // Returns null if the values have no min and max.
  PlanPtr attach_bounds(const PlanPtr& plan, Subquery& subquery, const std::vector<streams::JoinKey>& keys) const;
  PlanPtr attach_in_subquery(PlanPtr plan, Subquery& subquery, const std::vector<streams::JoinKey>& keys,
                             const std::vector<ExpressionPtr>& by) const;
  // Defined in clause_window.cc.
  Result<ExpressionPtr> bind_window(const Expr& expr, Binder& binder);
  Result<ExpressionPtr> bind_window_aggregate(const Expr& expr, Binder& binder, const Window& window);
  Result<void> bind_function(const Expr& expr, Binder& binder, Window& window) const;
  // Returns the placeholder of its value.
  ExpressionPtr add_window(Window window);
  PlanPtr rank(PlanPtr plan, const std::vector<ExpressionPtr>& by, const std::vector<size_t>& outer_columns,
               std::vector<Window*> windows);

  QueryPlanner& planner_;
  OuterReferences* outer_;
  bool allows_windows_;
  bool is_in_window_call_ = false;
  bool lacks_outer_columns_ = false;
  std::string_view clause_;
  std::vector<ExpressionPtr> distinct_on_;
  std::vector<columnar::SortKey> distinct_order_;
  std::vector<Subquery> subqueries_;
  std::vector<Window> windows_;
  std::vector<SetReturningCall> set_returning_calls_;
  std::vector<ExpressionPtr> conditions_;
  TimeBounds time_bounds_;
  std::optional<GroupingColumns> grouping_columns_;
};

// The error (0A000) for a column of the outer query in a join condition of a subquery.
std::unexpected<Error> outer_reference_in_join_error(const SourceText& text, Span at);

}  // namespace weir::sql
