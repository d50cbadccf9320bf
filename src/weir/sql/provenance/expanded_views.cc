#include "weir/sql/provenance/expanded_views.h"

#include <fmt/format.h>

#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

// True for the rows for which its operand has no error.
class EvaluationSucceeds final : public columnar::Expression {
 public:
  explicit EvaluationSucceeds(ExpressionPtr operand) : Expression({columnar::TypeKind::kBoolean}), operand_(std::move(operand)) {}

  bool can_fail() const override { return false; }
  uint32_t depth() const override { return operand_->depth() + 1; }
  uint64_t size() const override { return operand_->size() + 1; }
  std::string text() const override { return fmt::format("succeeds({})", operand_->text()); }
  void collect_columns(std::vector<size_t>& columns) const override { operand_->collect_columns(columns); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return std::make_shared<EvaluationSucceeds>(operand_->substitute(by));
  }
  columnar::ColumnPtr evaluate(const columnar::Batch& batch, columnar::Selection selected,
                               columnar::RowErrors& /*errors*/) const override {
    columnar::RowErrors errors;
    operand_->evaluate(batch, selected, errors);
    std::vector<bool> succeeds(batch.rows, true);
    for (const columnar::RowError& error : errors) succeeds[error.row] = false;
    columnar::ColumnBuilder result(type());
    for (const bool one : succeeds) result.add_value({type(), one});
    return result.finish();
  }

 private:
  ExpressionPtr operand_;
};

// A view omits a row that fails, whereas an ad hoc query would fail as a whole.
Result<void> omit_failing_rows(PlanNode& step) {
  std::vector<ExpressionPtr> conditions;
  const auto require = [&](const ExpressionPtr& value) {
    if (value != nullptr && value->can_fail() && !columns_read(*value).empty())
      conditions.push_back(std::make_shared<EvaluationSucceeds>(value));
  };
  for (const ExpressionPtr& column : step.columns) require(column);
  for (const columnar::SortKey& by : step.order) require(by.value);
  for (const columnar::Aggregate& aggregate : step.aggregates) {
    ExpressionPtr value = aggregate.argument != nullptr ? aggregate.argument : aggregate.filter;
    if (aggregate.argument != nullptr && aggregate.filter != nullptr) {
      WEIR_TRY(value, columnar::make_case({{aggregate.filter, aggregate.argument}}, nullptr));
    }
    require(value);
  }
  if (step.kind == PlanNode::Kind::kMap) require(step.condition);
  if (conditions.empty()) return {};
  WEIR_TRY(const ExpressionPtr all, columnar::make_call("and", std::move(conditions)));
  if (all->depth() >= columnar::kExpressionDepthMax)
    return fail(SqlState::kStatementTooComplex, "an expression is nested too deeply");
  step.inputs[0] = filtered(step.inputs[0], {all});
  return {};
}

// The rows of `computed` whose `key` is in the view `stored`.
PlanPtr with_stored_keys(const PlanPtr& computed, const PlanPtr& stored, const std::vector<size_t>& key) {
  std::vector<streams::JoinKey> keys;
  for (const size_t i : key) keys.push_back({column_of(*computed->schema, i), column_of(*stored->schema, i), true});
  return mapped(joined(computed, stored, std::move(keys), false, false), columns_of(*computed->schema),
                names_of_fields(*computed->schema));
}

class ViewExpander {
 public:
  explicit ViewExpander(const Catalog& catalog) : catalog_(catalog) {}

  Result<PlanPtr> expanded(const PlanPtr& step, bool is_in_view, size_t depth) {
    if (depth > kPlanDepthMax)
      return fail(SqlState::kStatementTooComplex, fmt::format("the views are nested more than {} steps deep", kPlanDepthMax));
    if (step->inputs.empty()) return expanded_leaf(step, depth);
    auto copy = std::make_shared<PlanNode>(*step);
    for (PlanPtr& input : copy->inputs) {
      WEIR_TRY(input, expanded(input, is_in_view, depth + 1));
    }
    if (is_in_view) WEIR_CHECK(omit_failing_rows(*copy));
    return copy;
  }

 private:
  static constexpr size_t kExpansionsMax = 200;

  Result<PlanPtr> expanded_leaf(const PlanPtr& step, size_t depth) {
    const ObjectPtr view = step->name.empty() ? nullptr : catalog_.find(step->name);
    if (view == nullptr || view->kind != ObjectKind::kMaterializedView) return step;
    if (view->logical_plan == nullptr || view->is_invalid)
      return fail(SqlState::kFeatureNotSupported, fmt::format("the query of view \"{}\" is not available", view->name));
    if (++expansions_ > kExpansionsMax)
      return fail(SqlState::kStatementTooComplex, fmt::format("the query reads views more than {} times", kExpansionsMax));
    WEIR_TRY(const PlanPtr plan, expanded(view->logical_plan, true, depth + 1));
    const bool follows_watermark = view->state_options.ttl_us || view->state_options.emits_on_window_close;
    return follows_watermark && view->has_key ? with_stored_keys(plan, step, view->key) : plan;
  }

  const Catalog& catalog_;
  size_t expansions_ = 0;
};

}  // namespace

Result<PlanPtr> with_expanded_views(const PlanPtr& plan, const Catalog& catalog) {
  return ViewExpander(catalog).expanded(plan, false, 0);
}

}  // namespace weir::sql
