// Applies WITH (ttl = ...) to a logical plan.
//
// Rows pass upward unchanged until they reach a step that would keep them forever. A group or a Top-N over append-only input
// then expires by key. Any other such step, and the result, get a kTimeFilter that retracts each row. The steps above only apply
// those retractions.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "weir/sql/optimizer/physical_plan.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/optimizer/time_columns.h"
#include "weir/sql/optimizer/ttl_time.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/ops/rank/rank.h"
#include "weir/streams/step_method.h"
#include "weir/streams/window_starts.h"

namespace weir::sql {
namespace {

class TtlRule {
 public:
  explicit TtlRule(const PhysicalContext& context) : context_(context), ttl_us_(*context.options.ttl_us), times_(context) {}

  Result<PlanPtr> apply(const PlanPtr& plan) {
    WEIR_TRY(const Rewritten result, rewrite(plan));
    if (result.lifetime == Lifetime::kReference) {
      return context_.text.error_at(
          context_.at, SqlState::kInvalidParameterValue, "ttl requires an event time, but no input of the query has one",
          "the rows of a table or a view with a key do not expire; remove the option, or read a source");
    }
    if (!context_.stores_result) return result.plan;
    return expired(result);
  }

 private:
  using Kind = PlanNode::Kind;
  // In ascending order of precedence, when inputs are combined.
  enum class Lifetime : uint8_t {
    kReference,  // the rows never expire
    kTimed,      // they have an event time, but nothing retracts them yet
    kExpiring,   // they are retracted when they expire
  };
  struct Rewritten {
    PlanPtr plan;  // with the original schema
    Lifetime lifetime;
  };

  Result<Rewritten> rewrite(const PlanPtr& plan) {
    if (plan->kind == Kind::kUpsert) return Rewritten{plan, Lifetime::kReference};
    if (plan->inputs.empty()) return Rewritten{plan, lifetime_of_leaf(*plan)};
    auto node = std::make_shared<PlanNode>(*plan);
    std::vector<Rewritten> inputs;
    // A temporal join manages the versions of its right input itself.
    for (size_t i = 0; i < (plan->temporal ? 1 : plan->inputs.size()); ++i) {
      WEIR_TRY(Rewritten input, rewrite(plan->inputs[i]));
      node->inputs[i] = input.plan;
      inputs.push_back(std::move(input));
    }
    const Lifetime lifetime = std::ranges::max(inputs, {}, &Rewritten::lifetime).lifetime;
    const bool are_timed = std::ranges::all_of(inputs, [](const Rewritten& input) { return input.lifetime == Lifetime::kTimed; });
    if (plan->kind == Kind::kWindow) return Rewritten{node, std::max(lifetime, Lifetime::kTimed)};
    if (are_timed) {
      if (!keeps_rows_for_ever(node)) return Rewritten{node, Lifetime::kTimed};
      if (can_expire_by_key(*node)) return expired_by_key(*node);
      if (!context_.stores_result && plan->kind == Kind::kJoin) {
        WEIR_TRY(const PlanPtr bounded, with_time_bound(*node));
        if (bounded != nullptr) return Rewritten{bounded, Lifetime::kTimed};
      }
    }
    for (size_t i = 0; i < inputs.size(); ++i) {
      WEIR_TRY(node->inputs[i], expired(inputs[i]));
    }
    return Rewritten{node, lifetime == Lifetime::kReference ? lifetime : Lifetime::kExpiring};
  }

  Lifetime lifetime_of_leaf(const PlanNode& leaf) const {
    const ObjectPtr object = leaf.name.empty() ? nullptr : context_.catalog.find(leaf.name);
    if (object == nullptr) return Lifetime::kReference;
    if (object->state_options.ttl_us) {
      if (*object->state_options.ttl_us <= ttl_us_ || object->event_times.empty()) return Lifetime::kExpiring;
    }
    const bool has_time = !object->event_times.empty() || !streams::properties_of(leaf).watermark_columns.empty();
    return !has_time && object->has_key ? Lifetime::kReference : Lifetime::kTimed;
  }

  bool keeps_rows_for_ever(const PlanPtr& step) const {
    if (step->kind == Kind::kJoin) return !step->temporal && !is_bounded_join(step);
    if (step->kind != Kind::kGroup && step->kind != Kind::kRank) return false;
    if (step->kind == Kind::kGroup && window_of_group(*step)) return false;
    return streams::properties_of(*step).watermark_columns.empty();
  }

  bool is_bounded_join(const PlanPtr& join) const {
    const Result<PlanPtr> chosen = choose_join_method(join, context_);
    if (!chosen) return false;  // the error is reported when the method is chosen
    const PlanNode* step = chosen->get();
    while (step->kind == Kind::kMap) step = step->inputs[0].get();
    return step->method != nullptr && step->method->state(*step).growth == streams::StepState::Growth::kBounded;
  }

  // An aggregate without GROUP BY must keep its row.
  static bool can_expire_by_key(const PlanNode& step) {
    const bool is_top_n = step.kind == Kind::kRank && step.first && streams::only_numbers_rows(step);
    return (is_top_n || step.kind == Kind::kGroup) && !step.columns.empty() &&
           streams::properties_of(*step.inputs[0]).is_append_only;
  }

  Result<Rewritten> expired_by_key(const PlanNode& step) {
    if (step.kind == Kind::kGroup) {
      WEIR_TRY(const TimedPlan input, times_.of(step.inputs[0]));
      auto group = std::make_shared<PlanNode>(step);
      group->inputs[0] = input.plan;
      group->ttl_time = streams::with_due_time(input.time, *input.plan);
      group->ttl_us = ttl_us_;
      return Rewritten{group, Lifetime::kExpiring};
    }
    WEIR_TRY(EventTimes::TimedStep rank, times_.of_inputs(step, 1));
    rank.step->ttl_time = streams::with_due_time(rank.times[0], *rank.step->inputs[0]);
    rank.step->ttl_us = ttl_us_;
    return Rewritten{narrowed(rank.step, std::move(rank.columns), *step.schema), Lifetime::kExpiring};
  }

  // Restricts an inner join of append-only inputs to rows at most the ttl apart, which retracts nothing. Returns null if that
  // does not limit its state.
  Result<PlanPtr> with_time_bound(const PlanNode& join) {
    if (!streams::properties_of(join).is_append_only) return nullptr;
    WEIR_TRY(EventTimes::TimedStep timed, times_.of_inputs(join, 2));
    std::vector<ExpressionPtr> conditions;
    for (const size_t side : {0, 1}) {
      WEIR_TRY(ExpressionPtr bound, columnar::make_call("<", {timed.times[side], later_by(timed.times[1 - side], ttl_us_)}));
      conditions.push_back(std::move(bound));
    }
    if (timed.step->condition != nullptr) conditions.push_back(timed.step->condition);
    timed.step->condition = all_of(std::move(conditions));
    if (!is_bounded_join(timed.step)) return nullptr;
    return narrowed(timed.step, std::move(timed.columns), *join.schema);
  }

  // Retracts each row of `input` when it expires, unless that already happens.
  Result<PlanPtr> expired(const Rewritten& input) {
    if (input.lifetime != Lifetime::kTimed) return input.plan;
    WEIR_TRY(const TimedPlan timed, times_.of(input.plan));
    auto filter = new_step(Kind::kTimeFilter, timed.plan->schema, {timed.plan});
    filter->valid_until = streams::with_due_time(later_by(timed.time, ttl_us_), *timed.plan);
    filter->ttl_us = ttl_us_;
    return narrowed(filter, columns_of(*input.plan->schema), *input.plan->schema);
  }

  // Removes the columns that were added to a step with `schema`.
  static PlanPtr narrowed(PlanPtr step, std::vector<ExpressionPtr> columns, const columnar::Schema& schema) {
    if (step->schema->fields.size() == columns.size()) return step;
    return mapped(std::move(step), std::move(columns), names_of_fields(schema));
  }

  const PhysicalContext& context_;
  int64_t ttl_us_;
  EventTimes times_;
};

}  // namespace

Result<PlanPtr> apply_ttl(const PlanPtr& plan, const PhysicalContext& context) {
  if (!context.options.ttl_us || context.is_ad_hoc) return plan;
  return TtlRule(context).apply(plan);
}

}  // namespace weir::sql
