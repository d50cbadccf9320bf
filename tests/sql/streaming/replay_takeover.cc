// The members of Views that replace a dataflow, and those of sinks and alerts.
#include <algorithm>

#include "replay_views.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/takeover/takeover.h"
#include "weir/streams/takeover/takeover_plan.h"
#include "weir/streams/view/row_copy.h"
#include "weir/streams/view/view.h"

namespace weir::replay {
namespace {

// What a reader in another job would receive.
std::vector<columnar::Batch> difference_of_copy(const streams::Takeover& takeover, const streams::View& old,
                                                const streams::View& next) {
  streams::RowCopy copy(next.layout());
  streams::StateConverter converter(takeover, old.row_table(), copy.table());
  while (value_or_throw(converter.step()) == streams::Step::kMoreOutput) {
  }
  for (copy.mark_all_dirty(); copy.needs_comparison();) copy.compare_range(next.row_table());
  return copy.take_changes();
}

bool changes_old_columns(std::vector<columnar::Batch> difference, const streams::ColumnOrigins& origins) {
  for (columnar::Batch& batch : difference) {
    for (size_t i = 0; i < origins.size(); ++i) {
      if (!origins[i]) batch.columns[i] = null_column(batch.columns[i]->type, batch.rows);
    }
  }
  RowWeights net;
  add_rows(difference, origins.size(), net);
  return !net.empty();
}

}  // namespace

void Views::trim(const std::string& name) {
  backfill_new_views();
  Source& trimmed = sources_.at(source(name).name);
  trimmed.first = trimmed.delivered;
}

bool Views::hold_pending() {
  if (mode_ != Mode::kHold) return false;
  backfill_new_views();
  for (const auto& [name, count] : pending()) deliver_at_once(name, count);
  hold_epoch();
  return true;
}

Views::Member& Views::replaced_member(const std::string& name) {
  return members_[static_cast<size_t>(&member(name) - members_.data())];
}

void Views::rebuild_view(const std::string& old_name, streams::ViewDefinition definition) {
  replaced_member(old_name) = {.view = std::make_unique<streams::View>(std::move(definition))};
}

void Views::continue_view(const std::string& old_name, streams::ViewDefinition definition, const streams::Takeover& takeover,
                          bool keeps_rows) {
  Member& one = replaced_member(old_name);
  one.late_before_restart = late_rows(old_name);
  one.stored.clear();
  const std::unique_ptr<streams::View> old = std::exchange(one.view, std::make_unique<streams::View>(std::move(definition)));
  streams::StateConverter converter(takeover, *old, *one.view);
  while (value_or_throw(converter.step()) == streams::Step::kMoreOutput) {
    if (mode_ != Mode::kSpill || !random_.chance(1)) continue;
    store(one, one.view->tables());
    streams::spill_to_memory(one.view->tables());
  }
  store(one, one.view->tables());
  restore(one);
  if (!takeover.copy) return;
  std::vector<columnar::Batch> difference = difference_of_copy(takeover, *old, *one.view);
  if (keeps_rows && changes_old_columns(difference, takeover.result.origins))
    throw Failure{"the edit claims to keep the rows of " + old_name};
  // A reader in the same job gets none.
  if (!keeps_rows || mode_ == Mode::kRestart) differences_[one.view->name()] = std::move(difference);
}

void Views::send_differences() {
  for (const auto& [view, difference] : std::exchange(differences_, {})) {
    for (Member& reader : members_) {
      if (!reader.is_new) feed(reader, view, difference);
    }
    feed_outputs(view, difference);
  }
}

void Views::set_output(std::unique_ptr<streams::Dataflow> dataflow, streams::PlanPtr plan, const streams::Takeover* takeover) {
  Output& output = outputs_[dataflow->name()];
  if (takeover != nullptr) {
    streams::StateConverter converter(*takeover, *output.dataflow, *dataflow);
    while (value_or_throw(converter.step()) == streams::Step::kMoreOutput) {
    }
  }
  dataflow->on_restored();
  output = {std::move(dataflow), std::move(plan), takeover == nullptr};
}

const streams::Dataflow& Views::output(const std::string& name) const {
  if (!outputs_.contains(name)) throw Failure{"unknown sink or alert " + name};
  return *outputs_.at(name).dataflow;
}

void Views::Output::feed(const std::string& input, const std::vector<columnar::Batch>& batches) const {
  const std::vector<std::string>& inputs = dataflow->inputs();
  const auto index = static_cast<size_t>(std::ranges::find(inputs, input) - inputs.begin());
  if (is_new || index == inputs.size()) return;
  for (const columnar::Batch& batch : batches) {
    while (dataflow->change(index, batch) == streams::Step::kMoreOutput) {
    }
  }
}

void Views::feed_outputs(const std::string& view, const std::vector<columnar::Batch>& batches) {
  for (const auto& [name, output] : outputs_) output.feed(view, batches);
}

void Views::finish_outputs(streams::Frontier at) {
  for (const auto& [name, output] : outputs_) {
    at.inputs.clear();
    streams::Watermark all;
    for (const std::string& input : output.dataflow->inputs()) all.merge(at.inputs.emplace_back(watermark_of(input)));
    at.watermark = all.for_windows();
    while (output.dataflow->finish_epoch(at) == streams::Step::kMoreOutput) {
    }
    output.dataflow->publish(at);
  }
}

}  // namespace weir::replay
