// What the terms of one clause need beside the columns of the query: the results of queries of their own, window functions,
// functions that give several rows. Each becomes a column behind those of the plan.
//
// Owner    the planner, while it binds a clause
// Order    bind terms; apply; then substitute() in every bound expression
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/sql/binder/binder.h"
#include "weir/sql/planner/query.h"

namespace weir::sql {

class Stage final : public Surroundings {
 public:
  // `has_windows`: window functions and functions of several rows may stand here.
  Stage(QueryPlanner& planner, Outer* outer, bool has_windows, std::string_view place)
      : planner_(planner), outer_(outer), has_windows_(has_windows), place_(place) {}

  Result<ExpressionPtr> nested(const Term& term, Binder& binder, bool is_condition) override;
  Result<ExpressionPtr> over_window(const Term& term, Binder& binder) override;
  Result<ExpressionPtr> rows_of(const Term& term, ExpressionPtr array, Binder& binder) override;
  Result<ExpressionPtr> outer_column(const Term& name) override;
  bool keeps_first_plan() const override { return planner_.keeps_first_plan(); }
  Result<ExpressionPtr> catalog_call(std::string_view name, std::vector<ExpressionPtr>& arguments) override;
  Result<ExpressionPtr> catalog_cast(const ExpressionPtr& value, std::string_view type) override;

  // `by`: what the columns that terms were bound to are in `plan`. Window functions run for each value of `carried`, columns of
  // it.
  PlanPtr apply(PlanPtr plan, const std::vector<ExpressionPtr>& by, const std::vector<size_t>& carried = {});
  // Whether a row may become several.
  bool has_set_returning_calls() const { return !arrays_.empty(); }
  bool is_empty() const { return queries_.empty() && windows_.empty() && arrays_.empty(); }

 private:
  using Slot = std::shared_ptr<ExpressionPtr>;

  struct Nested {
    Term::Kind kind;
    bool is_condition;
    Query query;
    Outer outer;
    std::string domain;  // the leaf of its plan that stands for the columns around it
    ExpressionPtr left;  // value IN (query): both sides as one type, the right one in terms of the query
    ExpressionPtr right;
    columnar::Type type;  // of the result
    Slot slot;
  };
  struct Window {
    std::vector<ExpressionPtr> partition;
    std::vector<columnar::SortKey> order;
    streams::RankFunction function;
    std::vector<ExpressionPtr> arguments;  // those that `function` names by number, in turn
    Slot slot;
  };
  struct Rows {
    ExpressionPtr array;
    Slot slot;
  };

  static bool sees_the_same(const Window& a, const Window& b);
  ExpressionPtr later(const columnar::Type& type, std::string text, Slot slot) const;
  Result<void> bind_in(const Term& term, Binder& binder, Nested& nested) const;
  // stage_nested.cc
  // `outer_rows`: a plan with the first columns of `plan` and at least its rows.
  PlanPtr attach(PlanPtr plan, const PlanPtr& outer_rows, const std::vector<ExpressionPtr>& by, Nested& nested) const;
  PlanPtr attach_in(PlanPtr plan, Nested& nested, const std::vector<streams::JoinKey>& keys,
                    const std::vector<ExpressionPtr>& by) const;
  // stage_window.cc
  Result<void> bind_function(const Term& term, Binder& binder, Window& window) const;
  PlanPtr rank(PlanPtr plan, const std::vector<ExpressionPtr>& by, const std::vector<size_t>& carried,
               std::vector<Window*> windows);

  QueryPlanner& planner_;
  Outer* outer_;
  bool has_windows_;
  std::string_view place_;
  std::vector<Nested> queries_;
  std::vector<Window> windows_;
  std::vector<Rows> arrays_;
};

}  // namespace weir::sql
