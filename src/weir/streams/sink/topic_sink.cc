#include "weir/streams/sink/topic_sink.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/memory_charge.h"
#include "weir/schema/schema.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/encode/row_encoder.h"
#include "weir/streams/sink/key_compatibility.h"
#include "weir/streams/sink/key_tracking.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/window_replay.h"

namespace weir::streams {
namespace {

constexpr size_t kSinkKeysPerStep = 4096;
constexpr size_t kSinkBytesPerStep = 4 << 20;

// Tracked keys lack their schema ID, so only a sink with the same ID can delete them. Empty if the keys have no ID.
std::string registered_key_text(const SinkDefinition& sink) {
  if (sink.encoder == nullptr || sink.encoder->key_schema().schema == nullptr) return {};
  return sink.encoder->format().registry.url + " " + sink.encoder->key_schema().schema->text();
}

OutboxRecords outbox_records_of(const SinkDefinition& sink) {
  if (sink.writes_dead_letters) return OutboxRecords::kDeadLetters;
  if (!sink.key) return sink.named_key ? OutboxRecords::kAllOfKey : OutboxRecords::kUnkeyed;
  return writes_change_events(sink) || sink.writes_expired_rows ? OutboxRecords::kAllOfKey : OutboxRecords::kNewestOfKey;
}

ResultOptions result_options_of(const SinkDefinition& sink) {
  constexpr size_t kRecordOverheadBytes = 192;
  constexpr size_t kFieldOverheadBytes = 12;
  ResultOptions options{sink.key, kRecordOverheadBytes};
  for (const columnar::Field& field : sink.plan->schema->fields) options.row_bytes += kFieldOverheadBytes + field.name.size();
  return options;
}

}  // namespace

// Change events spell a key as an object, {"id":1} instead of 1. Readers take both for the same key, so deleting the old
// spelling would delete the new row.
bool write_keys_to_one_topic(const SinkDefinition& a, const SinkDefinition& b) {
  return a.key && b.key && a.topic == b.topic && registered_key_text(a) == registered_key_text(b) &&
         writes_change_events(a) == writes_change_events(b);
}

TopicSink::TopicSink(SinkDefinition definition)
    : definition_(std::move(definition)), graph_(*definition_.plan, result_options_of(definition_)) {
  const OutboxRecords records = outbox_records_of(definition_);
  if (definition_.is_transactional) {
    auto txn_outbox = std::make_unique<TxnOutbox>(records);
    txn_outbox_ = txn_outbox.get();
    outbox_ = std::move(txn_outbox);
  } else {
    auto batch_outbox = std::make_unique<BatchOutbox>(records, definition_.table_prefix);
    batch_outbox_ = batch_outbox.get();
    outbox_ = std::move(batch_outbox);
  }
}

std::string TopicSink::plan_text() const {
  std::string text = fmt::format("sink 1 to {}", definition_.topic);
  if (definition_.key) text += " by";
  if (definition_.named_key) text += " appends by";
  for (const size_t column : definition_.record_key().value_or(std::vector<size_t>())) text += fmt::format(" {}", column);
  if (definition_.text) text += fmt::format(" text {}", *definition_.text);
  if (definition_.writes_dead_letters) text += " dead letters";
  if (definition_.keeps_deleted_rows) text += " without deletions";
  if (definition_.is_transactional) text += " in transactions";
  return text + encoder_text(definition_.encoder.get()) + "\n" + state_text_of(*definition_.plan);
}

bool TopicSink::reads_column(size_t input, size_t column) const {
  return std::ranges::binary_search(columns_read(*definition_.plan, inputs()[input]), column);
}

std::vector<Table*> TopicSink::tables() {
  std::vector<Table*> all = graph_.tables();
  std::ranges::copy(outbox_->tables(), std::back_inserter(all));
  if (definition_.key) std::ranges::copy(keys_.tables(), std::back_inserter(all));
  return all;
}

std::vector<Table*> TopicSink::spillable_tables() {
  std::vector<Table*> all = graph_.spillable_tables();
  if (may_spill_outbox_) std::ranges::copy(outbox_->spillable_tables(), std::back_inserter(all));
  if (definition_.key) all.push_back(&keys_.key_table());
  return all;
}

bool TopicSink::needs_epoch(TimestampUs now) const {
  return outbox_->needs_epoch() || should_delete_stale_keys() || graph_.needs_epoch(now);
}

std::vector<StepStatistics> TopicSink::statistics() const {
  std::vector<StepStatistics> steps = graph_.statistics();
  const Table& keys = keys_.key_table();
  StepStatistics output{.input_rows = result_rows_,
                        .output_rows = records_,
                        .state_rows = keys.size(),
                        .memory_bytes = keys.bytes(),
                        .spilled_bytes = keys.spilled_bytes()};
  for (const Table* const table : outbox_->tables()) {
    output.memory_bytes += table->bytes();
    output.spilled_bytes += table->spilled_bytes();
  }
  steps.push_back(output);
  return steps;
}

DroppedRowCounts TopicSink::dropped_rows() const {
  DroppedRowCounts dropped = graph_.dropped_rows();
  if (unencodable_.count != 0) dropped.failed = {dropped.failed.count + unencodable_.count, unencodable_.reason};
  return dropped;
}

void TopicSink::on_restored() {
  graph_.on_restored();
  outbox_->on_restored();
  keys_.on_restored();
}

bool TopicSink::has_started_writing() const {
  return std::ranges::any_of(outbox_->tables(), [](const Table* table) { return table->size() > 0; });
}

void TopicSink::initialize() {
  if (std::exchange(is_initialized_, true)) return;
  if (!should_track_keys(definition_))
    keys_.stop_tracking();
  else if (!has_started_writing())
    keys_.start_tracking();
}

bool TopicSink::can_inherit(const TopicSink& replaced) const {
  if (!replaced.definition_.key || replaced.definition_.topic != definition_.topic || !replaced.has_started_writing())
    return true;
  return write_keys_to_one_topic(definition_, replaced.definition_) && replaced.keys_.is_tracked();
}

void TopicSink::inherit_range(const TopicSink& replaced, size_t range) {
  if (write_keys_to_one_topic(definition_, replaced.definition_))
    replaced.keys_.for_each_key(range, [&](std::string_view key) { keys_.add_stale(key); });
}

bool TopicSink::inherit(const TopicSink& replaced) {
  initialize();
  if (write_keys_to_one_topic(definition_, replaced.definition_)) {
    // A key whose tombstone was not sent still has a value in the topic.
    const std::optional<int32_t> no_id = registered_key_text(definition_).empty() ? std::nullopt : std::optional(0);
    replaced.outbox_->for_each_unsent_key([&](std::string_view sent) {
      std::string key(sent);
      set_schema_id(key, no_id);
      keys_.add_stale(key);
    });
    // After an abandoned epoch, such tombstones may be in neither the key list nor the outbox.
    if (replaced.stage_ > Stage::kGraph || replaced.graph_.is_releasing()) return false;
    if (replaced.stage_ == Stage::kGraph && replaced.definition_.writes_expired_rows) return false;
  }
  return can_inherit(replaced);
}

size_t TopicSink::pending_bytes() const {
  return graph_.pending_bytes() + result_bytes_ + changed_.bytes() + outbox_->pending_bytes();
}

// With a key, a later record replaces a waiting one, so a longer backlog means fewer records to send.
void TopicSink::limit_buffers(size_t bytes) {
  outbox_->limit_in_flight(bytes);
  backlog_max_bytes_ = definition_.key ? bytes : std::min(bytes, BatchOutbox::kBacklogBytes);
}

void TopicSink::release_state() {
  graph_.release_state();
  results_.clear();
  next_result_row_ = 0;
  std::exchange(changed_, {});
  result_bytes_ = 0;
}

std::optional<uint64_t> TopicSink::backlog_progress() const {
  if (outbox_->backlog_bytes() <= backlog_max_bytes_) return std::nullopt;
  return outbox_->acknowledgements();
}

WorkerCalls TopicSink::worker_calls() const {
  return stage_ == Stage::kGraph || stage_ == Stage::kKeys ? WorkerCalls::kChangeAndFinish : WorkerCalls::kChange;
}

Step TopicSink::change(size_t input, const Batch& delta) {
  if (!definition_.writes_dead_letters) return graph_.change(input, delta);
  result_bytes_ += memory_bytes(delta);
  results_.push_back(delta);
  return Step::kDone;
}

bool TopicSink::add_changes(const Batch& delta, size_t& bytes) {
  while (next_result_row_ < delta.rows) {
    if (bytes >= kSinkBytesPerStep) return false;
    const int64_t weight = delta.weight(next_result_row_);
    ++result_rows_;
    if (const Result<void> encoded = record_.encode(delta, next_result_row_++, now_ms_); !encoded) {
      unencodable_ = {unencodable_.count + weight, encoded.error().message()};
      continue;
    }
    bytes += record_.value().size();
    if (!definition_.key && weight <= 0) continue;  // a replaced upstream view retracts rows, but records cannot be retracted
    if (!charge_memory(kMapEntryBytes + record_.value().size(), definition_.key ? 1 : static_cast<uint64_t>(weight))) break;
    if (definition_.key) {
      changed_.add(record_.key(), record_.value(), weight);
      continue;
    }
    for (int64_t copy = 0; copy < weight; ++copy) outbox_->add(record_.key(), record_.value());
    records_ += static_cast<uint64_t>(weight);
  }
  next_result_row_ = 0;
  return true;
}

Step TopicSink::finish_graph_epoch(const Frontier& at) {
  if (results_.empty() && graph_.is_releasing()) {
    may_spill_outbox_ = true;
    if (emit_keyed_changes() == Step::kMoreOutput) return Step::kMoreOutput;
  }
  if (results_.empty() && !is_graph_finished_) {
    Output out;
    is_graph_finished_ = graph_.finish_epoch(at, out) == Step::kDone;
    for (Batch& delta : out.batches) {
      result_bytes_ += memory_bytes(delta);
      results_.push_back(std::move(delta));
    }
  }
  size_t bytes = 0;
  for (size_t rows = 0; !results_.empty() && rows < columnar::kBatchRowsMax; results_.pop_front()) {
    if (is_end_of_state(results_.front())) {
      may_spill_outbox_ = may_spill_outbox_ || outbox_->backlog_bytes() > backlog_max_bytes_;
      if (emit_keyed_changes() == Step::kMoreOutput) return Step::kMoreOutput;
    }
    rows += results_.front().rows;
    if (!add_changes(results_.front(), bytes)) return Step::kMoreOutput;
    result_bytes_ -= memory_bytes(results_.front());
  }
  return results_.empty() && std::exchange(is_graph_finished_, false) ? Step::kDone : Step::kMoreOutput;
}

void TopicSink::emit_change(const KeyedChanges::Change& change) {
  if (!change.after && definition_.keeps_deleted_rows) return;
  if (!writes_change_events(definition_)) return outbox_->add(change.key, change.after);
  const std::string_view operation = !change.after ? "d" : !change.before ? "c" : "u";
  outbox_->add(change.key,
               definition_.encoder->change_event(operation, change.before.value_or(""), change.after.value_or(""), now_ms_));
  if (!change.after) outbox_->add(change.key, std::nullopt);
}

Step TopicSink::emit_keyed_changes() {
  size_t bytes = 0;
  for (size_t keys = 0; keys < kSinkKeysPerStep && bytes < kSinkBytesPerStep; ++keys) {
    const std::optional<KeyedChanges::Change> change = changed_.take();
    if (!change) return Step::kDone;
    ++records_;
    bytes += change->after.value_or("").size();
    keys_.track(change->key, !change->after);
    emit_change(*change);
  }
  return Step::kMoreOutput;
}

// Each epoch deletes as many keys as fit into the backlog.
Step TopicSink::delete_stale_keys() {
  if (!should_delete_stale_keys() || outbox_->pending_bytes() > backlog_max_bytes_) return Step::kDone;
  keys_.take_stale([&](std::string_view key) { emit_change({key}); });
  return Step::kMoreOutput;
}

Step TopicSink::finish_epoch(const Frontier& at) {
  constexpr int64_t kUsPerMs = 1000;
  switch (stage_) {
    case Stage::kBegin:
      initialize();
      is_held_ = at.is_held;
      may_spill_outbox_ = may_spill_outbox_ && std::ranges::any_of(outbox_->spillable_tables(), &Table::size);
      now_ms_ = at.now / kUsPerMs;
      outbox_->begin(at.epoch, now_ms_);
      stage_ = Stage::kGraph;
      return Step::kMoreOutput;
    case Stage::kGraph:
      // Without a key, no record replaces a waiting one. New records need not wait once those have left.
      if (!definition_.key && batch_outbox_ != nullptr && batch_outbox_->drain_step()) return Step::kMoreOutput;
      if (finish_graph_epoch(at) == Step::kMoreOutput || is_memory_denied()) return Step::kMoreOutput;
      stage_ = Stage::kKeys;
      [[fallthrough]];
    case Stage::kKeys:
      if (emit_keyed_changes() == Step::kMoreOutput) return Step::kMoreOutput;
      if (batch_outbox_ != nullptr && batch_outbox_->drain_step()) return Step::kMoreOutput;
      stage_ = Stage::kStaleKeys;
      return Step::kMoreOutput;
    case Stage::kStaleKeys:
      if (delete_stale_keys() == Step::kMoreOutput) return Step::kMoreOutput;
      stage_ = Stage::kRecords;
      [[fallthrough]];
    case Stage::kRecords:
      if (outbox_->prepare_step()) return Step::kMoreOutput;
      stage_ = Stage::kBegin;
  }
  return Step::kDone;
}

}  // namespace weir::streams
