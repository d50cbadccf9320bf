#include "weir/connect/sink/connector_sink_writer.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/client/admin.h"
#include "weir/client/producer.h"
#include "weir/client/recoveries.h"
#include "weir/connect/context.h"
#include "weir/connect/sink/recovered_target.h"
#include "weir/connect/sink/target_history.h"
#include "weir/runtime/temporary_file.h"
#include "weir/streams/dead_letter.h"
#include "weir/streams/job/job.h"
#include "weir/streams/job/time_slice.h"
#include "weir/streams/row_record.h"
#include "weir/streams/sink/connector_sink_definition.h"
#include "weir/streams/source/topic_bounds.h"
#include "weir/streams/state/spill.h"

namespace weir::connect {
namespace {

constexpr Duration kSinkDeadLetterTimeout = 30s;
constexpr Duration kSinkOffsetsTimeout = 30s;
constexpr Duration kSlowTargetWarningAfter = 15s;
constexpr Duration kSinkIdleInterval = 30s;

// A rejected deletion is a tombstone, unless the sink has no key to identify its row.
streams::DeadLetter rejected_row_letter(const SinkRows& sink, const columnar::Batch& rows, const RejectedRow& rejected) {
  std::vector<columnar::Value> values;
  for (const columnar::ColumnPtr& column : rows.columns) values.push_back(column->value(rejected.row));
  std::optional<std::string> key;
  std::optional<std::string> value;
  if (sink.key) key = streams::record_key(*sink.schema, values, *sink.key);
  if (!sink.key || rows.weight(rejected.row) > 0) value = streams::record_value(*sink.schema, values);
  streams::DeadLetter letter = streams::make_dead_letter(
      std::move(key), std::move(value),
      {.object = sink.name, .stage = streams::DeadLetterCause::Stage::kWrite, .reason = rejected.error.message()});
  if (!sink.key && !sink.is_append_only) letter.headers.emplace_back("weir.weight", std::to_string(rows.weight(rejected.row)));
  return letter;
}

// Counts the offsets after `written` that a new sink does not read, because its sources start later or the records were deleted.
// It is an upper bound: the sources have started before this call, and not every offset has a record.
Task<Result<uint64_t>> count_missed_offsets(client::Cluster* cluster, std::vector<InputStart> sources, SourceOffsets written,
                                            client::Patience patience) {
  client::Admin admin(*cluster);
  uint64_t missed = 0;
  for (const InputStart& source : sources) {
    const Result<client::TopicPtr> topic = co_await cluster->topic(source.topic, patience);
    if (!topic && topic.error().code() == ErrorCode::kUnknownTopicOrPartition) continue;
    WEIR_CO_CHECK(topic);
    streams::LogPositions starts;
    if (source.since_ms || source.is_log_end) {
      WEIR_CO_TRY(starts, co_await streams::positions_at_time(cluster, source.topic, source.since_ms, patience));
    } else {
      WEIR_CO_TRY(const auto earliest, co_await admin.list_offsets(source.topic, {}, client::kEarliest, patience));
      for (const client::PartitionOffset& first : earliest) starts[first.partition].next = first.offset;
    }
    for (const auto& [partition, start] : starts) {
      // The earlier sink probably started at the same time, and has found no record here.
      if (source.since_ms && !written.has_partition((*topic)->id, partition.value())) continue;
      missed += written.uncovered_before((*topic)->id, partition.value(), start.next.value());
    }
  }
  co_return missed;
}

// A skipped record that no row follows is not covered by the offsets, so the next sink reads it again.
SinkCommit with_target_history(SinkCommit commit, const CommitOutbox& outbox, const std::vector<streams::RowIssue>& issues) {
  TargetPosition position = TargetPosition::parse(commit.progress.offsets);
  if (position.offsets.text().empty()) return commit;
  TargetHistory history = TargetPosition::parse(outbox.base_offsets()).history_for(*outbox.rows().schema);
  const uint64_t skipped_max = outbox.base_offsets().empty() ? UINT64_MAX : outbox.unread_offsets();
  for (const streams::RowIssue& issue : issues) {
    const auto count = static_cast<uint64_t>(issue.count);
    if (issue.kind == streams::RowIssue::Kind::kSkipped) history.skipped += std::min(count, skipped_max);
    if (issue.kind == streams::RowIssue::Kind::kFailed) history.skipped += count;
  }
  history.skipped += outbox.missed_offsets();
  position.history = std::move(history);
  commit.progress.offsets = position.text();
  return commit;
}

}  // namespace

ConnectorSinkWriter::ConnectorSinkWriter(Context& context, client::Cluster& cluster, ConnectorSink& sink, streams::Job& job)
    : context_(context),
      cluster_(cluster),
      sink_(sink),
      job_(job),
      earlier_rejected_rows_(sink.outbox().rejected_rows()),
      status_{.connector = sink.definition().connector->options.connector.value},
      retry_(context.env(), status_, fmt::format("sink \"{}\"", sink.name())) {}

Status ConnectorSinkWriter::status() const {
  constexpr int64_t kUsPerMs = 1000;
  Status status = status_;
  const CommitOutbox& outbox = sink_.outbox();
  if (status.state == State::kRunning && outbox.is_new()) status.state = State::kSnapshotting;
  status.dead_letters = outbox.rejected_rows() - earlier_rejected_rows_;
  status.records = outbox.written_rows() - status.dead_letters;
  status.lag_records = static_cast<int64_t>(sink_.unsent_rows());
  if (const std::optional<columnar::TimestampUs> since = outbox.unsent_since())
    status.lag_ms = std::max<int64_t>(0, context_.env().clock.wall_ms() - *since / kUsPerMs);
  else if (status.lag_records == 0)
    status.lag_ms = 0;
  const Duration waited = batch_started_at_ ? context_.env().executor.now() - *batch_started_at_ : Duration();
  if (waited >= kSlowTargetWarningAfter)
    status.warnings.push_back(fmt::format("the target has not responded for {} seconds", waited / 1s));
  if (outbox.waits_for_readable_rows()) {
    status.warnings.emplace_back(
        "it does not replace the rows of its target while the newest record of a key is unreadable; correct or delete those rows "
        "in the source");
  }
  if (outbox.rejected_rows() > 0) {
    const std::string& topic = sink_.definition().connector->dead_letter_topic;
    status.warnings.push_back(fmt::format("rows that the target has rejected: {}{}", outbox.rejected_rows(),
                                          topic.empty() ? "" : fmt::format("; see topic \"{}\"", topic)));
  }
  if (outbox.retracted_rows() > 0)
    status.warnings.push_back(
        fmt::format("rows that a replaced view has retracted, but that remain in the target: {}", outbox.retracted_rows()));
  if (outbox.suppressed_changes() > 0)
    status.warnings.push_back(
        fmt::format("changes that the target lacks because a trigger or rule suppressed or redirected them: {}",
                    outbox.suppressed_changes()));
  if (std::string lacks = TargetPosition::parse(outbox.base_offsets()).warning(*outbox.rows().schema, status.connector);
      !lacks.empty())
    status.warnings.push_back(std::move(lacks));
  if (outbox.missed_offsets() > 0) {
    status.warnings.push_back(
        fmt::format("the target lacks up to {} records that followed the last commit of an earlier sink: they precede the start "
                    "of the source, or were deleted from its topic",
                    outbox.missed_offsets()));
  }
  if (outbox.keeps_other_rows()) {
    status.warnings.push_back(
        fmt::format("its target has kept the rows from before a recovery, so it may differ from the result; {}",
                    sink_.definition().connector->stores_progress() ? "to replace them, drop the sink and create it again"
                                                                    : "ALTER SINK ... REBUILD sends all rows again"));
  }
  if (!connector_warning_.empty()) status.warnings.push_back(connector_warning_);
  return status;
}

Task<void> ConnectorSinkWriter::run(runtime::StopToken stop) {
  partial_ = {};
  for (bool again = true; again;) {
    const uint64_t delivered = partial_.rows;
    const Result<void> ended = co_await write_all(stop);
    if (partial_.rows > delivered) retry_.reset();
    batch_started_at_.reset();
    sink_.set_connector_bytes(0);
    if (!stop.stop_requested()) error_ = ended.error();
    if (job_.replica_status().is_fenced) break;
    co_await store_effects(stop);
    again = co_await retry_.after_failure(ended.error(), stop);
  }
}

void ConnectorSinkWriter::request_flush() {
  sink_.outbox().request_flush();
  job_.wake();
}

Task<Result<void>> ConnectorSinkWriter::follow_recoveries(SinkTarget* target, runtime::StopToken stop) {
  if (sink_.outbox().has_base() && !sink_.outbox().is_recovered()) co_return Result<void>();
  const client::Patience patience{Deadline::at(context_.env().executor.now() + kSinkOffsetsTimeout), stop};
  std::vector<Uuid> topics;
  for (const InputStart& source : sink_.source_starts()) {
    if (target->progress.offsets.empty()) break;
    const Result<client::TopicPtr> topic = co_await cluster_.topic(source.topic, patience);
    if (!topic && topic.error().code() == ErrorCode::kUnknownTopicOrPartition) continue;
    WEIR_CO_CHECK(topic);
    topics.push_back((*topic)->id);
  }
  const Recoveries& known = context_.recoveries();
  RecoveredTarget recovered = recover_target(known, topics, sink_, *target);
  if (recovered.effects && !known.empty())
    unstored_effects_ = recovery_effects_entry(known.back().id, {sink_.name(), "sink", true, std::move(*recovered.effects)});
  co_return recovered.outcome;
}

// A failure is retried with the next attempt of the writer, and does not delay the rows.
Task<void> ConnectorSinkWriter::store_effects(runtime::StopToken stop) {
  if (unstored_effects_.empty()) co_return;
  const client::Patience patience{Deadline::at(context_.env().executor.now() + kSinkOffsetsTimeout), std::move(stop)};
  const Result<void> stored = co_await client::store_recovery_entries(cluster_, unstored_effects_, patience);
  if (stored)
    unstored_effects_.clear();
  else
    context_.env().log.warning("sink \"{}\" cannot update weir recovery status: {}", sink_.name(), stored.error().describe());
}

Task<Result<void>> ConnectorSinkWriter::write_all(runtime::StopToken stop) {
  CommitOutbox& outbox = sink_.outbox();
  WEIR_CO_TRY(std::unique_ptr<SinkConnector> connector, make_sink_connector(context_, sink_.definition()));
  const auto create_spill_file = [this] { return runtime::create_temporary_file(context_.env().disk, sink_.spill_dir()); };
  connector->limit_memory(sink_.connector_bytes_max(), {create_spill_file, sink_.spill_max()});
  connector->continue_from(*this);
  WEIR_CO_CHECK(co_await job_.confirm_ownership(stop));
  const bool was_new = outbox.is_new();
  WEIR_CO_TRY(SinkTarget target, co_await connector->open(was_new, stop));
  if (!sink_.definition().connector->stores_progress()) target.progress = outbox.acknowledged_progress();
  if (context_.knows_recoveries()) WEIR_CO_CHECK(co_await follow_recoveries(&target, stop));
  if (!outbox.has_base() && outbox.resumes(target)) {
    const client::Patience patience{Deadline::at(context_.env().executor.now() + kSinkOffsetsTimeout), stop};
    WEIR_CO_TRY(const uint64_t missed,
                co_await count_missed_offsets(&cluster_, sink_.source_starts(),
                                              TargetPosition::parse(target.progress.offsets).offsets, patience));
    outbox.set_missed_offsets(missed);
  }
  const bool follows_earlier_sink = !outbox.has_base() && !target.progress.id.empty();
  const Result<void> compared = outbox.open(target, context_.env().random.uuid().text());
  // The other writer may be the successor of this job.
  if (!compared) WEIR_CO_CHECK(co_await job_.confirm_ownership(stop));
  WEIR_CO_CHECK(compared);
  co_await store_effects(stop);
  if (was_new && !outbox.is_new()) {
    // The target already has the first commit, so the connector must not treat the next one as the first.
    connector.reset();
    job_.wake();
    co_return co_await write_all(std::move(stop));
  }
  if (follows_earlier_sink && outbox.starts_over()) {
    context_.env().log.warning("sink \"{}\" starts over, and {} the rows that its target has", sink_.name(),
                               target.replaces_rows ? "replaces" : "keeps");
  }
  if (!error_) status_.state = State::kRunning;
  for (std::string in_target = target.progress.id;;) {
    job_.wake();
    if (std::optional<SinkCommit> commit = outbox.ready()) {
      WEIR_ASSERT(commit->previous_id == in_target, commit->previous_id, in_target);
      in_target = commit->progress.id;
      WEIR_CO_CHECK(co_await write_commit(connector.get(), std::move(*commit), stop));
      job_.wake();
    }
    status_.state = State::kRunning;
    connector_warning_ = connector->warning();
    error_.reset();
    retry_.reset();
    WEIR_CO_CHECK(co_await maintain(connector.get(), stop));
    while (!outbox.ready()) {
      runtime::Executor& executor = context_.env().executor;
      const Result<void> woken = co_await outbox.wakeups().wait(executor, Deadline::at(executor.now() + kSinkIdleInterval), stop);
      if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
      if (woken) continue;
      co_await connector->on_idle();
      WEIR_CO_CHECK(co_await maintain(connector.get(), stop));
    }
  }
}

Task<Result<void>> ConnectorSinkWriter::maintain(SinkConnector* connector, runtime::StopToken stop) {
  if (!connector->needs_maintenance()) co_return Result<void>();
  WEIR_CO_CHECK(co_await job_.confirm_ownership(stop));
  co_await connector->maintain();
  connector_warning_ = connector->warning();
  co_return Result<void>();
}

Task<Result<uint64_t>> ConnectorSinkWriter::run_pass(SinkConnector* connector, Pass pass, runtime::StopToken stop) {
  streams::TimeSlice slice(context_.env());
  slice.restart();
  uint64_t dead_letters = 0;
  for (uint64_t position = 0, first = 0;;) {
    batch_started_at_ = context_.env().executor.now();
    columnar::Batch rows;
    WEIR_CO_CHECK(streams::catch_spill_failure([&] { rows = sink_.outbox().read(position); }));
    if (rows.rows == 0) break;
    auto step = pass == Pass::kWrite ? connector->write(&rows, stop) : connector->skipped_rows(first, rows.rows);
    WEIR_CO_TRY(std::vector<RejectedRow> rejected, co_await std::move(step));
    first += rows.rows;
    sink_.set_connector_bytes(connector->memory_bytes());
    job_.wake();
    dead_letters += rejected.size();
    if (!rejected.empty()) WEIR_CO_CHECK(co_await send_dead_letters(&rows, std::move(rejected), stop));
    if (slice.is_expired()) co_await slice.yield_turn();
    if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  }
  co_return dead_letters;
}

Task<Result<void>> ConnectorSinkWriter::write_commit(SinkConnector* connector, SinkCommit commit, runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await job_.confirm_ownership(stop));
  batch_started_at_ = context_.env().executor.now();
  SinkCommit described = with_target_history(commit, sink_.outbox(), job_.dataflow_status(sink_.name()).issues);
  if (const SplitRequest split = sink_.outbox().split(); partial_.id != commit.progress.id)
    partial_ = {.id = commit.progress.id, .rows = split.first, .split = split, .rejected = {}};
  WEIR_CO_CHECK(co_await connector->begin(std::move(described), stop));
  WEIR_CO_TRY(uint64_t dead_letters, co_await run_pass(connector, Pass::kWrite, stop));
  WEIR_CO_TRY(const bool has_skipped_rows, co_await connector->finish_writes());
  if (has_skipped_rows) {
    WEIR_CO_TRY(const uint64_t skipped, co_await run_pass(connector, Pass::kFindSkipped, stop));
    dead_letters += skipped;
  }
  sink_.outbox().set_rejected_rows(dead_letters + partial_.dead_letters);
  sink_.outbox().set_suppressed_changes(connector->suppressed_changes());
  WEIR_CO_CHECK(co_await job_.confirm_ownership(stop));
  const std::optional<SinkCommit> sealed = sink_.outbox().ready();
  WEIR_ASSERT(sealed && sealed->progress.id == commit.progress.id && sealed->progress.offsets == commit.progress.offsets);
  WEIR_CO_CHECK(co_await connector->commit(stop));
  batch_started_at_.reset();
  sink_.set_connector_bytes(connector->memory_bytes());
  sink_.outbox().acknowledge();
  co_return Result<void>();
}

Task<Result<void>> ConnectorSinkWriter::store_partial(const columnar::Batch* rows, runtime::StopToken stop) {
  std::vector<RejectedRow> rejected;
  rejected.reserve(partial_.rejected.size());
  for (const auto& [position, row] : partial_.rejected) rejected.push_back(row);
  if (!rejected.empty()) WEIR_CO_CHECK(co_await send_dead_letters(rows, std::move(rejected), stop));
  partial_.dead_letters += std::exchange(partial_.rejected, {}).size();
  CommitOutbox& outbox = sink_.outbox();
  outbox.set_split(partial_.split);
  job_.wake();
  while (!outbox.ready()) WEIR_CO_CHECK(co_await outbox.wakeups().wait(context_.env().executor, Deadline::never(), stop));
  batch_started_at_ = context_.env().executor.now();
  co_return Result<void>();
}

Task<Result<void>> ConnectorSinkWriter::send_dead_letters(const columnar::Batch* rows, std::vector<RejectedRow> rejected,
                                                          runtime::StopToken stop) {
  const std::string& topic = sink_.definition().connector->dead_letter_topic;
  if (topic.empty()) {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   fmt::format("the target rejected a row: {}. Change the target and run ALTER SINK ... RESUME, or replace the "
                               "sink with on_error = 'dead_letter'",
                               rejected.front().error.message()));
  }
  WEIR_CO_CHECK(co_await job_.confirm_ownership(stop));
  const client::Patience patience{Deadline::at(context_.env().executor.now() + kSinkDeadLetterTimeout), stop};
  client::ProducerOptions options;
  options.request_bytes_max = streams::kDeadLetterTopicMessageBytes;
  options.must_flush = true;
  client::Producer producer(cluster_, std::move(options));
  std::vector<client::Delivery> deliveries;
  Result<void> sent;
  for (size_t i = 0; i < rejected.size() && sent; ++i) {
    const streams::DeadLetter letter = rejected_row_letter(sink_.outbox().rows(), *rows, rejected[i]);
    const std::vector<record::Header> headers = letter.header_views();
    client::OutRecord record{.topic = topic, .headers = headers};
    if (letter.key) record.key = as_bytes(*letter.key);
    if (letter.value) record.value = as_bytes(*letter.value);
    Result<client::Delivery> delivery = co_await producer.send(record, patience);
    if (delivery)
      deliveries.push_back(std::move(*delivery));
    else
      sent = fail(delivery.error());
  }
  for (size_t i = 0; i < deliveries.size() && sent; ++i) {
    const Result<client::Stored> stored = co_await deliveries[i].wait(context_.env().executor, patience);
    if (!stored) sent = fail(stored.error());
  }
  WEIR_ASSERT(!sent || producer.records_stored() == rejected.size(), producer.records_stored(), rejected.size());
  co_await producer.close();
  if (!sent) co_return fail(sent.error().within(fmt::format("cannot write a rejected row to topic \"{}\"", topic)));
  co_return Result<void>();
}

}  // namespace weir::connect
