#include "weir/engine/catalog/continuation.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/alert/firing/timer_update.h"
#include "weir/alert/input_conversion.h"
#include "weir/connect/sink/outbox_conversion.h"
#include "weir/engine/catalog/definitions.h"
#include "weir/engine/catalog/output_effects.h"
#include "weir/streams/sink/connector_sink_definition.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/takeover/compare_plans.h"
#include "weir/streams/takeover/step_values.h"

namespace weir::engine {
namespace {

using streams::cannot_continue;
using streams::ColumnOrigins;
using streams::RowMapping;
using streams::SourceDefinition;
using streams::Takeover;

// In the order of Graph::inputs().
void collect_input_leaves(const streams::PlanNode& plan, std::vector<const streams::PlanNode*>& leaves) {
  if (!plan.name.empty() && std::ranges::count(leaves, plan.name, &streams::PlanNode::name) == 0) leaves.push_back(&plan);
  for (const streams::PlanPtr& input : plan.inputs) collect_input_leaves(*input, leaves);
}

ColumnOrigins source_column_origins(const SourceDefinition& old, const SourceDefinition& next) {
  ColumnOrigins origins;
  for (const auto& [name, type] : next.schema->fields) {
    std::optional<size_t>& origin = origins.emplace_back(old.schema->find(name));
    if (!origin) continue;
    const columnar::Type& before = old.schema->fields[*origin].type;
    const bool fits = before == type || (next.key.empty() && streams::is_wider_integer(before, type));
    if (!fits || derived_columns_text(old, {*origin}) != derived_columns_text(next, {origins.size() - 1})) origin.reset();
  }
  return origins;
}

bool reads_same_records(SourceDefinition old, const SourceDefinition& next) {
  old.delay_us = next.delay_us;
  return source_options_text(old) == source_options_text(next) && old.skips_tombstones == next.skips_tombstones &&
         derived_columns_text(old, old.key) == derived_columns_text(next, next.key);
}

// The columns of a continued view that its readers take for the old ones.
ColumnOrigins view_column_origins(const Takeover& view) {
  ColumnOrigins origins = view.result.origins;
  for (size_t i = 0; i < origins.size(); ++i) {
    if (origins[i] && view.layouts.old.schema->fields[*origins[i]].type != view.layouts.next.schema->fields[i].type)
      origins[i].reset();
  }
  return origins;
}

bool keeps_unique_view_key(const Takeover& view) {
  const auto is_kept = [&](size_t old) {
    return std::ranges::any_of(view.layouts.next.key, [&](size_t next) { return view.result.origins[next] == old; });
  };
  return view.layouts.next.key.empty() || (!view.layouts.old.key.empty() && std::ranges::all_of(view.layouts.old.key, is_kept));
}

// A copy has what its readers have consumed: all old rows, with the old values.
RowMapping view_copy_mapping(const Takeover& view) {
  RowMapping copy{view.layouts.old.schema, view.layouts.next.schema, view.result.mapping.columns};
  const ColumnOrigins origins = view_column_origins(view);
  for (size_t i = 0; i < origins.size(); ++i) {
    if (origins[i]) copy.columns[i] = streams::stored_column(*copy.from, *origins[i]);
  }
  return copy;
}

// The delay and the cooldown of an alert may differ, because its timers can be updated.
bool has_same_output(const DataflowDefinition& old, const DataflowDefinition& next) {
  // With keep_history, the user says that the target has what the sink has written.
  if (!next.is_alert()) return output_text(old) == output_text(next) && (!has_other_location(old, next) || next.keeps_history);
  const auto& before = std::get<alert::Definition>(old.definition);
  const auto& after = std::get<alert::Definition>(next.definition);
  return before.key == after.key && before.row_key == after.row_key;
}

class ContinuationPlanner {
 public:
  ContinuationPlanner(const DataflowDefinition& old, const DataflowDefinition& next, const Continuations& views)
      : old_(old),
        next_(next),
        views_(views),
        sink_(std::get_if<streams::SinkDefinition>(&next.definition)),
        edit_{.plans = {old.plan(), next.plan()}, .has_unread_columns = !next.is_view()} {}

  Result<Continuation> run() {
    if (old_.definition.index() != next_.definition.index()) return cannot_continue("it is another kind of object");
    if (!next_.is_view() && (old_.name != next_.name || !has_same_output(old_, next_)))
      return cannot_continue("its name, key, target or options differ");
    std::vector<const streams::PlanNode*> leaves;
    collect_input_leaves(*next_.plan(), leaves);
    for (const streams::PlanNode* const leaf : leaves)
      WEIR_CHECK(leaf->kind == streams::PlanNode::Kind::kSource ? add_source(leaf->name) : add_view(leaf->name));
    Result<Takeover> exact = compare(exact_edit());
    if (exact && !(next_.keeps_history && next_.is_view())) return continuation_of(std::move(*exact));
    Result<Takeover> later = compare(edit_);
    if (!later && !exact) return fail(later.error());
    return continuation_of(std::move(later ? *later : *exact));
  }

 private:
  // An alert has stored input for later ticks, which only has the columns and the rows that its old plan reads.
  Result<void> add_source(const std::string& name) {
    const auto old = std::ranges::find(old_.sources, name, &SourceDefinition::name);
    const SourceDefinition& next = *std::ranges::find(next_.sources, name, &SourceDefinition::name);
    if (old == old_.sources.end()) return cannot_continue("its inputs differ");
    if (!reads_same_records(*old, next))
      return cannot_continue(fmt::format("the topic, format, key or event time of \"{}\" differs", name));
    has_new_delay_ |= old->delay_us != next.delay_us && streams::uses_event_time(*next_.plan());
    const ColumnOrigins origins = source_column_origins(*old, next);
    edit_.inputs.push_back({{name, name}, origins, (next.key.empty() || next.skips_tombstones) && !next_.is_alert()});
    RowMapping& rows = inputs_.emplace_back(RowMapping::of(old->schema, next.schema, origins));
    for (size_t i = 0; i < origins.size(); ++i) {
      if (!origins[i] || rows.columns[i]->literal() == nullptr) continue;
      WEIR_TRY(rows.columns[i],
               columnar::make_cast(streams::stored_column(*old->schema, *origins[i]), next.schema->fields[i].type));
    }
    return {};
  }

  Result<void> add_view(const std::string& name) {
    const auto continued = views_.find(name);
    const Takeover* const view = continued == views_.end() ? nullptr : continued->second.takeover.get();
    const streams::ViewLayout& next = *std::ranges::find(next_.views, name, &streams::ViewLayout::name);
    const streams::ViewLayout& old = view != nullptr ? view->layouts.old : next;
    if (std::ranges::count(old_.views, old) == 0 || (view != nullptr && view->layouts.next != next))
      return cannot_continue("its inputs differ");
    const bool has_whole_copy = !old_.narrows_copies || allows_edits_from_now_on(old_, old.name);
    const bool may_differ = has_whole_copy && allows_edits_from_now_on(next_, name);
    ColumnOrigins same;
    for (size_t i = 0; i < next.schema->fields.size(); ++i) same.emplace_back(i);
    edit_.inputs.push_back({{old.name, name}, view != nullptr ? view_column_origins(*view) : same, may_differ});
    if (view != nullptr) WEIR_CHECK(check_difference(name, *view));
    inputs_.push_back(view != nullptr ? *view->copy : RowMapping::of(next.schema, next.schema, same));
    return {};
  }

  // The difference has retractions, and is not in the order of time.
  Result<void> check_difference(const std::string& name, const Takeover& view) const {
    if (!view.copy) return cannot_continue(fmt::format("the key of \"{}\" differs", name));
    const bool has_difference = view.result.changes_rows || view.result.changes_values;
    if ((has_difference && relies_on_history(*next_.plan(), name)) || (view.result.changes_values && appends_records(next_)))
      return cannot_continue(fmt::format("the edit may change rows of \"{}\" that it takes for final", name));
    return {};
  }

  streams::PlanEdit exact_edit() const {
    streams::PlanEdit exact = edit_;
    for (streams::EditedInput& input : exact.inputs) input.may_differ = false;
    return exact;
  }

  Result<Takeover> compare(const streams::PlanEdit& edit) const {
    WEIR_TRY(Takeover takeover, streams::compare_plans(edit));
    if (next_.is_view()) {
      WEIR_CHECK(add_view_layouts(takeover));
      return takeover;
    }
    WEIR_CHECK(check_output(std::ranges::any_of(edit.inputs, &streams::EditedInput::may_differ), takeover));
    if (next_.is_alert()) takeover.own_tables = alert::input_conversions(inputs_);
    if (next_.is_alert() && output_text(old_) != output_text(next_))
      takeover.own_tables["notes"] = alert::TimerUpdate::metadata_conversion(std::get<alert::Definition>(old_.definition));
    if (next_.connector() != nullptr && !reads_same_columns()) {
      takeover.own_tables["held input"] = [](std::string_view, std::string_view, streams::Table&) -> Result<void> {
        return cannot_continue("it has not reached its target yet, and must be rebuilt");
      };
    }
    return takeover;
  }

  bool reads_same_columns() const {
    return std::ranges::all_of(inputs_, &RowMapping::is_identity) && std::ranges::all_of(edit_.inputs, [&](const auto& input) {
             return std::ranges::includes(streams::columns_read(*old_.plan(), input.names.old),
                                          streams::columns_read(*next_.plan(), input.names.next));
           });
  }

  Result<void> add_view_layouts(Takeover& takeover) const {
    takeover.layouts = {streams::layout_of(std::get<streams::ViewDefinition>(old_.definition)),
                        streams::layout_of(std::get<streams::ViewDefinition>(next_.definition))};
    const std::optional<streams::OpenRows>& open = takeover.result.recomputed;
    if (keeps_unique_view_key(takeover))
      takeover.copy = view_copy_mapping(takeover);
    else if (takeover.is_from_now_on && !(open && open->are_all))
      return cannot_continue("its key differs");
    return {};
  }

  // What a sink or an alert has produced cannot be converted. Only a sink that appends can go on with other rows.
  Result<void> check_output(bool may_differ, Takeover& takeover) const {
    const bool has_same_columns = *old_.plan()->schema == *next_.plan()->schema;
    const bool is_same = has_same_columns && takeover.result.mapping.is_identity() && !takeover.result.recomputed;
    if (is_same && !takeover.may_retract_unchecked) return {};
    if (!may_differ || !appends_records(next_) || takeover.may_retract_unchecked) return cannot_continue("its result differs");
    // Unsent rows get the current schema when they leave the outbox.
    if (!has_same_columns && (sink_->connector != nullptr || sink_->encoder != nullptr)) {
      const bool sends_json = sink_->connector != nullptr && !sink_->connector->stores_progress();
      auto widened = sends_json ? connect::widening_conversions(old_.plan()->schema, next_.plan()->schema) : std::nullopt;
      if (!widened) return cannot_continue("the columns of its target differ");
      takeover.own_tables = std::move(*widened);
    }
    takeover.is_from_now_on = true;
    return {};
  }

  bool is_reversible(const Takeover& forward) const {
    streams::PlanEdit back{.plans = {next_.plan(), old_.plan()}, .has_unread_columns = edit_.has_unread_columns};
    for (size_t i = 0; i < inputs_.size(); ++i) {
      const streams::EditedInput& input = edit_.inputs[i];
      ColumnOrigins origins(inputs_[i].from->fields.size());
      for (size_t column = 0; column < input.origins.size(); ++column) {
        const std::optional<size_t> old = input.origins[column];
        if (old && inputs_[i].from->fields[*old].type == inputs_[i].to->fields[column].type) origins[*old] = column;
      }
      back.inputs.push_back({{input.names.next, input.names.old}, std::move(origins)});
    }
    const Result<Takeover> backward = streams::compare_plans(back);
    // A new expression may fail on a stored row, which only a group that never closes could produce again.
    const auto has_all_groups = [](const Takeover& one) { return one.result.recomputed && one.result.recomputed->are_all; };
    return backward && (!forward.result.changes_rows || has_all_groups(forward) || has_all_groups(*backward));
  }

  Continuation continuation_of(Takeover takeover) const {
    using enum Continuation::Kind;
    const bool has_new_limits = takeover.has_new_limits || has_new_delay_;
    return {.kind = takeover.is_from_now_on ? kFromNowOn
                    : has_new_limits        ? kNewLimits
                                            : kExact,
            .old_name = old_.name,
            .discards = takeover.is_from_now_on || takeover.has_shorter_limits || !is_reversible(takeover),
            .keeps_rows = !takeover.result.changes_rows && !takeover.result.changes_values,
            .only_adds_checks = !takeover.is_from_now_on && !takeover.result.changes_values && !takeover.result.recomputed &&
                                takeover.result.mapping.conditions.empty(),
            .mixes_ages = takeover.mixes_ages,
            .assumes_no_failed_rows = takeover.may_retract_unchecked,
            .takeover = std::make_shared<const Takeover>(std::move(takeover))};
  }

  const DataflowDefinition& old_;
  const DataflowDefinition& next_;
  const Continuations& views_;
  const streams::SinkDefinition* const sink_;  // may be null
  streams::PlanEdit edit_;
  std::vector<RowMapping> inputs_;  // for the rows of each of edit_.inputs
  bool has_new_delay_ = false;
};

}  // namespace

Result<Continuation> plan_continuation(const DataflowDefinition& old, const DataflowDefinition& next,
                                       const Continuations& views) {
  return ContinuationPlanner(old, next, views).run();
}

}  // namespace weir::engine
