#include "weir/connect/sink/connector_sink.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/connect/sink/batch_codec.h"
#include "weir/connect/sink/target_history.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/sink/connector_sink_definition.h"
#include "weir/streams/sink/outbox_rows.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/window_replay.h"

namespace weir::connect {

using streams::Step;

namespace {

// A commit, the next one and their erased rows may be on disk at once.
constexpr uint64_t kCommitSpillShare = 4;
// A connector's memory is counted in these units, because each change takes an epoch.
constexpr size_t kConnectorBytesUnit = 1 << 20;
// The memory of a row in the outbox, besides its values.
constexpr size_t kNettedSinkRowBytes = 96;

// In place of an input's index: the source was moved past a gap, after the batches before this entry.
constexpr uint64_t kHeldPosition = UINT64_MAX;

std::string held_position(const streams::Position& position) {
  return streams::big_endian(kHeldPosition) + streams::big_endian(uint64_t{0}) +
         streams::big_endian(static_cast<uint64_t>(position.partition.value())) +
         streams::big_endian(static_cast<uint64_t>(position.next.value())) + position.topic.text();
}

void rewind_to_held_position(SourceOffsets& offsets, std::string_view stored) {
  const auto number = [stored](size_t index) {
    return streams::from_big_endian<uint64_t>(stored.substr(index * sizeof(uint64_t)));
  };
  const std::optional<Uuid> topic = Uuid::parse(stored.substr(4 * sizeof(uint64_t)));
  WEIR_ASSERT(topic.has_value());
  offsets.rewind(*topic, static_cast<int32_t>(number(2)), static_cast<int64_t>(number(3)));
}

}  // namespace

// If the options are invalid, the writer reports it and no commit is ever due.
ConnectorSink::ConnectorSink(streams::SinkDefinition definition, const std::vector<streams::SourceDefinition>& sources,
                             uint64_t spill_max, std::string spill_dir)
    : definition_(std::move(definition)),
      spill_max_(spill_max),
      spill_dir_(std::move(spill_dir)),
      graph_(*definition_.plan, {.row_bytes = kNettedSinkRowBytes}),
      outbox_(rows_of(definition_), commit_policy_of(definition_).value_or(CommitPolicy())) {
  outbox_.request_resend(definition_.connector->resent_us);
  if (!outbox_.rows().can_resume) return;
  for (const std::string& input : graph_.inputs()) {
    const auto source = std::ranges::find(sources, input, &streams::SourceDefinition::name);
    WEIR_ASSERT(source != sources.end(), input);
    resumed_inputs_.push_back({static_cast<size_t>(source - sources.begin()), source->schema});
    source_starts_.push_back({source->topic, source->range.since_ms, source->range.starts_at_log_end});
  }
}

std::string ConnectorSink::plan_text() const {
  return fmt::format("connector sink 1{}\n{}", outbox_.rows().layout_text(), streams::state_text_of(*definition_.plan));
}

bool ConnectorSink::reads_column(size_t input, size_t column) const {
  if (!resumed_inputs_.empty() && SourceOffsets::reads_column(*resumed_inputs_[input].schema, column)) return true;
  return std::ranges::binary_search(streams::columns_read(*definition_.plan, inputs()[input]), column);
}

std::vector<streams::Table*> ConnectorSink::tables() {
  std::vector<streams::Table*> all = graph_.tables();
  for (streams::Table* const table : outbox_.tables()) all.push_back(table);
  all.push_back(&held_);
  return all;
}

std::vector<streams::Table*> ConnectorSink::spillable_tables() {
  std::vector<streams::Table*> all = graph_.spillable_tables();
  for (streams::Table* const table : outbox_.spillable_tables()) all.push_back(table);
  all.push_back(&held_);
  return all;
}

void ConnectorSink::on_restored() {
  graph_.on_restored();
  outbox_.on_restored();
  first_held_ = held_.size() == 0 ? 0 : UINT64_MAX;
  held_.scan_all([this](std::string_view key, std::string_view stored) {
    first_held_ = std::min(first_held_, streams::from_big_endian<uint64_t>(key));
    held_rows_ += streams::from_big_endian<uint64_t>(stored.substr(sizeof(uint64_t)));
    held_bytes_ += stored.size();
    return true;
  });
  published_held_rows_ = held_rows_;
}

void ConnectorSink::on_repositioned(const streams::Position& position) {
  if (resumed_inputs_.empty()) return;
  if (!knows_offsets() || held_.size() > 0) {
    const std::string stored = held_position(position);
    held_.put(streams::big_endian(first_held_ + held_.size()), stored);
    held_bytes_ += stored.size();
    return;
  }
  if (!offsets_) offsets_ = TargetPosition::parse(outbox_.offsets()).offsets;
  offsets_->rewind(position.topic, position.partition.value(), position.next.value());
  has_new_offsets_ = has_new_offsets_ || !offsets_->text().empty();
}

void ConnectorSink::set_recoveries(const Recoveries& recoveries, bool has_lost_state, streams::ResumeRequest resume) {
  recoveries_ = &recoveries;
  has_lost_state_ = has_lost_state;
  resume_ = std::move(resume);
  const Recovery* const last = last_recovery_with_state(recoveries);
  outbox_.require_recovery(last == nullptr ? 0 : last->number);
}

void ConnectorSink::on_caught_up() {
  has_caught_up_ = true;
  if (held_.size() == 0) outbox_.on_caught_up();
}

void ConnectorSink::set_connector_bytes(size_t bytes) {
  bytes -= bytes % kConnectorBytesUnit;
  if (std::exchange(connector_bytes_, bytes) != bytes) has_new_connector_bytes_ = true;
}

void ConnectorSink::limit_buffers(size_t bytes) {
  buffer_bytes_ = bytes;
  outbox_.set_limits(bytes, std::max<uint64_t>(bytes, spill_max_ / kCommitSpillShare));
}

void ConnectorSink::release_state() {
  graph_.release_state();
  results_.clear();
  result_bytes_ = 0;
}

std::optional<uint64_t> ConnectorSink::backlog_progress() const {
  if (!outbox_.is_backlogged() && held_bytes_ <= buffer_bytes_) return std::nullopt;
  return outbox_.progress() + first_held_;
}

bool ConnectorSink::needs_epoch(columnar::TimestampUs now) const {
  return has_new_connector_bytes_ || outbox_.needs_epoch(now) || (held_.size() > 0 && knows_offsets()) || graph_.needs_epoch(now);
}

std::vector<streams::StepStatistics> ConnectorSink::statistics() const {
  std::vector<streams::StepStatistics> steps = graph_.statistics();
  steps.push_back({.input_rows = result_rows_,
                   .output_rows = outbox_.written_rows(),
                   .state_rows = unsent_rows(),
                   .memory_bytes = outbox_.bytes() + held_.bytes() + connector_bytes_,
                   .spilled_bytes = outbox_.spilled_bytes() + held_.spilled_bytes()});
  return steps;
}

Step ConnectorSink::process_new_rows(size_t input, const columnar::Batch& rows) {
  if (!new_rows_) new_rows_ = offsets_->take_new_rows(resumed_inputs_[input].topic, rows);
  has_new_offsets_ = true;
  const Step step = graph_.change(input, *new_rows_);
  if (step == Step::kDone) new_rows_.reset();
  return step;
}

Step ConnectorSink::change(size_t input, const columnar::Batch& delta) {
  if (resumed_inputs_.empty()) return graph_.change(input, delta);
  if (offsets_ && held_.size() == 0 && !resumed_inputs_[input].topic.is_zero()) return process_new_rows(input, delta);
  std::string stored = streams::big_endian(uint64_t{input});
  append_batch(stored, delta);
  held_.put(streams::big_endian(first_held_ + held_.size()), stored);
  held_rows_ += delta.rows;
  held_bytes_ += stored.size();
  return Step::kDone;
}

void ConnectorSink::begin_epoch(const streams::Frontier& at) {
  outbox_.begin_epoch(at.is_held);
  released_bytes_ = 0;
  has_new_connector_bytes_ = false;
  for (ResumedInput& input : resumed_inputs_) {
    const auto position = std::ranges::find(at.positions, input.source, &streams::Position::source);
    if (position != at.positions.end()) input.topic = position->topic;
  }
  if (!resumed_inputs_.empty() && !offsets_ && knows_offsets()) offsets_ = TargetPosition::parse(outbox_.offsets()).offsets;
}

Step ConnectorSink::release_held_input() {
  if (!offsets_ || held_.size() == 0 || (!new_rows_ && released_bytes_ > buffer_bytes_ / 2)) return Step::kDone;
  const std::string key = streams::big_endian(first_held_);
  const std::optional<std::string_view> stored = held_.find(key);
  WEIR_ASSERT(stored.has_value(), first_held_, held_.size());
  const auto input = streams::from_big_endian<uint64_t>(*stored);
  if (input == kHeldPosition) {
    rewind_to_held_position(*offsets_, *stored);
    has_new_offsets_ = has_new_offsets_ || !offsets_->text().empty();
  } else {
    const columnar::Batch rows = read_batch(stored->substr(sizeof input), resumed_inputs_.at(input).schema);
    if (process_new_rows(input, rows) == Step::kMoreOutput) return Step::kMoreOutput;
    held_rows_ -= rows.rows;
  }
  released_bytes_ += stored->size();
  held_bytes_ -= stored->size();
  held_.erase(key);
  ++first_held_;
  return Step::kMoreOutput;
}

Step ConnectorSink::finish_graph_epoch(const streams::Frontier& at) {
  if (results_.empty() && !is_graph_finished_) {
    streams::Output out;
    is_graph_finished_ = graph_.finish_epoch(at, out) == Step::kDone;
    for (columnar::Batch& delta : out.batches) {
      result_bytes_ += streams::memory_bytes(delta);
      results_.push_back(std::move(delta));
    }
  }
  for (size_t rows = 0; !results_.empty() && rows < columnar::kBatchRowsMax; results_.pop_front()) {
    rows += results_.front().rows;
    result_rows_ += results_.front().rows;
    result_bytes_ -= streams::memory_bytes(results_.front());
    if (outbox_.rows().has_states && streams::is_end_of_state(results_.front())) outbox_.end_state();
    outbox_.add(results_.front(), at.now);
  }
  return results_.empty() && std::exchange(is_graph_finished_, false) ? Step::kDone : Step::kMoreOutput;
}

Step ConnectorSink::finish_epoch(const streams::Frontier& at) {
  switch (stage_) {
    case Stage::kBegin:
      begin_epoch(at);
      stage_ = Stage::kHeldInput;
      [[fallthrough]];
    case Stage::kHeldInput:
      if (release_held_input() == Step::kMoreOutput) return Step::kMoreOutput;
      stage_ = Stage::kGraph;
      [[fallthrough]];
    case Stage::kGraph:
      if (finish_graph_epoch(at) == Step::kMoreOutput || is_memory_denied()) return Step::kMoreOutput;
      if (std::exchange(has_new_offsets_, false)) {
        // A running sink has only offsets of this cluster, which no recovery changes.
        if (recoveries_ != nullptr && !recoveries_->empty()) offsets_->set_recovery(recoveries_->back().id);
        outbox_.add_unread_offsets(offsets_->take_unread_offsets());
        outbox_.set_offsets(offsets_->text());
      }
      if (has_caught_up_) on_caught_up();
      stage_ = Stage::kOutbox;
      [[fallthrough]];
    case Stage::kOutbox:
      if (outbox_.finish_step(at.epoch, at.now)) return Step::kMoreOutput;
      stage_ = Stage::kBegin;
  }
  return Step::kDone;
}

}  // namespace weir::connect
