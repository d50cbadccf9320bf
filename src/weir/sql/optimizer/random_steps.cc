#include "weir/sql/optimizer/rewrites.h"

#include <map>

#include "weir/columnar/expression/conjuncts.h"
#include "weir/columnar/expression/volatile.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

// `Node` is PlanNode, or const PlanNode.
template <typename Node, typename Visit>
void each_step_expression(Node& step, Visit visit) {
  if (step.condition != nullptr) visit(step.condition);
  for (auto& column : step.columns) visit(column);
  for (auto& key : step.order) visit(key.value);
  for (auto& aggregate : step.aggregates) {
    if (aggregate.argument != nullptr) visit(aggregate.argument);
    if (aggregate.filter != nullptr) visit(aggregate.filter);
  }
  for (auto& key : step.join_keys) {
    visit(key.left);
    visit(key.right);
  }
}

std::vector<ExpressionPtr> random_calls_of(const PlanNode& step) {
  std::vector<ExpressionPtr> calls;
  each_step_expression(step, [&](const ExpressionPtr& expression) { columnar::collect_random_calls(expression, calls); });
  return calls;
}

// Moves the deterministic conditions of `map` into its input, where they can select rows by key.
void filter_before_drawing(PlanNode& map) {
  std::vector<ExpressionPtr> before;
  std::vector<ExpressionPtr> after;
  for (const ExpressionPtr& condition : columnar::conjuncts_of(map.condition)) {
    const bool may_be_guarded = !after.empty() && condition->can_fail();
    (may_be_guarded || columnar::is_volatile(*condition) ? after : before).push_back(condition);
  }
  if (before.empty() || before.size() + after.size() > kConditionsMax) return;
  map.inputs[0] = filtered(map.inputs[0], before);
  map.condition = after.empty() ? nullptr : all_of(std::move(after));
}

// `step` appends columns to those of its input, which has gained `added` columns. Returns it with its original columns.
PlanPtr without_drawn_columns(const std::shared_ptr<PlanNode>& step, ptrdiff_t added) {
  const columnar::SchemaPtr original = step->schema;
  const std::vector<columnar::Field>& input = step->inputs[0]->schema->fields;
  const ptrdiff_t first = std::ssize(input) - added;
  const auto schema = std::make_shared<columnar::Schema>(*original);
  schema->fields.insert(schema->fields.begin() + first, input.begin() + first, input.end());
  step->schema = schema;
  std::vector<ExpressionPtr> columns = columns_of(*schema);
  columns.erase(columns.begin() + first, columns.begin() + first + added);
  return mapped(step, std::move(columns), names_of_fields(*original));
}

class RandomStepPlanner {
 public:
  RandomStepPlanner(const SourceText& text, Span at) : text_(text), at_(at) {}

  Result<PlanPtr> planned(const PlanPtr& step) {
    if (step->inputs.empty()) return step;
    if (const auto known = done_.find(step.get()); known != done_.end()) return known->second;
    const auto node = std::make_shared<PlanNode>(*step);
    for (PlanPtr& input : node->inputs) {
      WEIR_TRY(input, planned(input));
    }
    WEIR_TRY(done_[step.get()], with_drawn_input(node));
    return done_[step.get()];
  }

 private:
  Result<PlanPtr> with_drawn_input(const std::shared_ptr<PlanNode>& node) {
    using enum PlanNode::Kind;
    const std::vector<ExpressionPtr> calls = random_calls_of(*node);
    if (calls.empty()) return node;
    if (node->kind == kJoin) return unsupported("in the condition of an outer join, or before IN (SELECT ...)");
    const bool appends = node->kind == kRank || node->kind == kUnnest;
    const bool forms_sessions =
        node->inputs[0]->kind == kWindow && node->inputs[0]->window_kind == PlanNode::WindowKind::kSession;
    if (forms_sessions || (!appends && node->kind != kMap && node->kind != kGroup)) return unsupported("in this clause");
    // Several steps can have the same call, such as the groups of grouping sets. They must see the same values.
    const Draw draw{node->inputs[0], calls};
    std::vector<std::string> names;
    for (const ExpressionPtr& call : calls) {
      if (draws_.try_emplace(call.get(), draw).first->second != draw) return unsupported("in this clause");
      names.push_back(call->text());
    }
    filter_before_drawing(*node);
    node->inputs[0] = extended(node->inputs[0], calls, names);
    const std::vector<ExpressionPtr> by = columns_of(*node->inputs[0]->schema);
    each_step_expression(*node, [&](ExpressionPtr& one) { one = columnar::substitute_random_calls(*one, calls, by); });
    return appends ? without_drawn_columns(node, std::ssize(calls)) : node;
  }

  std::unexpected<Error> unsupported(const std::string& where) const {
    return text_.error_at(at_, SqlState::kFeatureNotSupported, "random() is not supported " + where,
                          "compute it in a subquery in FROM");
  }

  using Draw = std::pair<PlanPtr, std::vector<ExpressionPtr>>;  // the input and the calls

  const SourceText& text_;
  Span at_;
  std::map<const PlanNode*, PlanPtr> done_;
  std::map<const columnar::Expression*, Draw> draws_;
};

}  // namespace

bool calls_random(const PlanNode& step) { return !random_calls_of(step).empty(); }

Result<PlanPtr> with_random_steps(const SourceText& text, Span at, const PlanPtr& plan) {
  return RandomStepPlanner(text, at).planned(plan);
}

}  // namespace weir::sql
