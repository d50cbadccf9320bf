#include "weir/streams/job/input/delete_repair.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/row.h"
#include "weir/streams/graph.h"
#include "weir/streams/job/buffered_input.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

constexpr Duration kCompleteCheckInterval = 60s;
constexpr int64_t kIdleCompleteStoreMs = 3'600'000;
constexpr Duration kCleanupAgeMax = 10s;
constexpr size_t kRepairedRowsPerEpoch = 32'768;

}  // namespace

DeleteRepair::DeleteRepair(InputContext& context, JobDataflows& dataflows, const SourceDefinition& source, size_t topic,
                           TopicBarrier& barrier)
    : context_(context), dataflows_(dataflows), source_(source), topic_(topic), barrier_(barrier), entered_at_(context.now()) {
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow) {
    const Graph* const graph = dataflows[dataflow].graph();
    if (graph == nullptr || dataflows.stopped(dataflow)) continue;
    const auto input = static_cast<size_t>(std::ranges::find(graph->inputs(), source.name) - graph->inputs().begin());
    const bool has_versions = std::ranges::any_of(
        graph->lookups(), [&](const Graph::Lookup& lookup) { return lookup.has_versions && lookup.tables.contains(input); });
    const Table* const rows = graph->rows_by_key(input);
    if (rows == nullptr && !has_versions) continue;
    readers_.push_back({dataflow, input, rows, has_versions});
    stored_ms_ = dataflows.progress().input_state(dataflow).complete_ms(source.topic);
  }
  complete_ms_ = context.feed.has_positions(topic) ? stored_ms_ : context.wall_ms();
}

void DeleteRepair::close() {
  if (scan_ != nullptr) scan_->close();
  scan_.reset();
}

// Without the permission to read the configuration, nothing is deleted.
runtime::Task<void> DeleteRepair::read_cleanup(DeleteRepair* self) {
  const InputContext& context = self->context_;
  client::Admin admin(context.readers.cluster());
  const auto entries =
      co_await admin.describe_configs({client::ResourceType::kTopic, self->source_.topic}, {Deadline::never(), context.stop});
  if (entries || entries.error().code() == ErrorCode::kTopicAuthorizationFailed) {
    Cleanup& cleanup = self->cleanup_.emplace(Cleanup{.read_at = context.now()});
    for (const client::ConfigEntry& entry : entries.value_or(std::vector<client::ConfigEntry>())) {
      const std::string value = entry.value.value_or("");
      if (entry.name == "cleanup.policy") cleanup.only_compacts = value == "compact";
      if (entry.name == "delete.retention.ms")
        cleanup.tombstone_ms = parse_integer<int64_t>(value).value_or(cleanup.tombstone_ms);
    }
  } else {
    (void)co_await sleep_until(context.readers.environment().executor, context.now() + 1s, context.stop);
  }
  self->is_reading_cleanup_ = false;
  context.feed.wakeups().notify_all();
}

void DeleteRepair::enter(Stage stage) {
  close();
  stage_ = stage;
  entered_at_ = context_.now();
  if (stage == Stage::kScanning)
    scan_ = std::make_unique<KeyScan>(context_, source_, context_.feed.taken_offsets(topic_), next_range_);
}

void DeleteRepair::check_gap() {
  if (!cleanup_ || context_.now() > cleanup_->read_at + kCleanupAgeMax) {
    if (!std::exchange(is_reading_cleanup_, true)) context_.tasks.spawn(&DeleteRepair::read_cleanup, this);
    return;
  }
  gap_at_.reset();
  if (context_.wall_ms() - complete_ms_ >= cleanup_->tombstone_ms / 2) enter(Stage::kCatchingUp);
}

void DeleteRepair::update() {
  if (stage_ == Stage::kConfirming && barrier_.pass(entered_at_)) enter(Stage::kIdle);
  if (stage_ == Stage::kIdle && gap_at_) check_gap();
  if (!holds_epochs()) {
    if (context_.now() >= entered_at_ + kCompleteCheckInterval) barrier_.pass(entered_at_ = context_.now());
    if (barrier_.complete_before() == kNeverComplete) return;
    complete_ms_ = context_.wall_ms() - (context_.now() - barrier_.complete_before()) / 1ms;
  }
  if (stage_ == Stage::kCatchingUp && barrier_.pass(gap_at_.value_or(entered_at_))) {
    gap_at_.reset();
    next_range_ = 0;
    complete_ms_ = context_.wall_ms();
    if (context_.readers.is_for_cache()) return report("a cache is not repaired");
    if (!cleanup_ || !cleanup_->only_compacts) return report("its cleanup.policy may also delete current rows");
    context_.readers.environment().log.info("checking topic \"{}\" for deletes whose tombstones have expired", source_.topic);
    enter(Stage::kScanning);
  }
  if (stage_ != Stage::kScanning) return;
  const Result<bool> has_ended = scan_->step();
  if (!has_ended) return report(has_ended.error().message());
  if (!*has_ended) return;
  scan_->close();
  stage_ = Stage::kRetracting;
}

// Ends the repair.
void DeleteRepair::report(std::string_view failure) {
  for (const Reader& reader : readers_) {
    const std::string_view reason =
        failure.empty() && reader.has_versions ? "a temporal join needs the times of the deletes" : failure;
    if (reason.empty()) continue;
    dataflows_.progress()
        .issues(reader.dataflow)
        .add_gap(fmt::format(
            "deleted rows may remain until it is rebuilt: tombstones of topic \"{}\" may have expired before they were read, "
            "and {}",
            source_.topic, reason));
  }
  enter(Stage::kConfirming);
}

void DeleteRepair::retract_buffered(const Reader& reader) {
  const BufferedInput* const buffer = dataflows_[reader.dataflow].buffered_input();
  if (buffer == nullptr) return;
  buffer->visit_buffered(reader.input, [&](const Batch& rows) {
    columnar::BatchBuilder tombstones(source_.schema);
    std::string key;
    for (uint32_t row = 0; row < rows.rows; ++row) {
      key.clear();
      append_key(key, rows, row, source_.key);
      if (rows.weight(row) > 0 && scan_->lacks(key)) tombstones.add_row(rows, row, -1);
    }
    if (tombstones.rows() > 0) dataflows_.queue_change(reader.dataflow, reader.input, tombstones.finish());
  });
}

// Returns the number of rows that it has checked.
size_t DeleteRepair::retract_range(const Reader& reader) {
  columnar::BatchBuilder tombstones(source_.schema);
  size_t checked = 0;
  reader.rows->scan_range(next_range_, [&](std::string_view key, std::string_view row) {
    ++checked;
    if (!scan_->lacks(key)) return true;
    read_stored_row(row, tombstones, -1);
    if (tombstones.is_full()) dataflows_.queue_change(reader.dataflow, reader.input, tombstones.finish());
    return true;
  });
  if (tombstones.rows() > 0) dataflows_.queue_change(reader.dataflow, reader.input, tombstones.finish());
  return checked;
}

void DeleteRepair::retract_some() {
  if (stage_ != Stage::kRetracting) return;
  for (size_t checked = 0; checked < kRepairedRowsPerEpoch && next_range_ < scan_->end_range(); ++next_range_) {
    for (const Reader& reader : readers_) {
      if (reader.rows == nullptr) continue;
      const Result<void> read = catch_spill_failure([&] {
        if (next_range_ + 1 == scan_->end_range()) retract_buffered(reader);
        checked += retract_range(reader);
      });
      if (!read) return dataflows_.on_unreadable(*reader.rows, read.error());
    }
  }
  if (next_range_ == kRanges) return report("");
  if (next_range_ == scan_->end_range()) enter(Stage::kScanning);
}

// The time is not stored during a repair, so that a restart repeats it.
void DeleteRepair::store(bool has_records) {
  const int64_t step_ms = has_records ? kCompleteCheckInterval / 1ms : kIdleCompleteStoreMs;
  if (stage_ != Stage::kIdle || std::abs(complete_ms_ - stored_ms_) < step_ms) return;
  stored_ms_ = complete_ms_;
  for (const Reader& reader : readers_)
    dataflows_.progress().input_state(reader.dataflow).set_complete_ms(source_.topic, stored_ms_);
}

}  // namespace weir::streams
