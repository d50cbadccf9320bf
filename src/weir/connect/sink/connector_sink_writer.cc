#include "weir/connect/sink/connector_sink_writer.h"

#include <algorithm>
#include <cstdlib>
#include <span>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/client/admin.h"
#include "weir/client/recoveries.h"
#include "weir/connect/context.h"
#include "weir/connect/sink/dead_letters.h"
#include "weir/connect/sink/former_rows.h"
#include "weir/connect/sink/recovered_target.h"
#include "weir/connect/sink/target_history.h"
#include "weir/postgres/server_error.h"
#include "weir/runtime/temporary_file.h"
#include "weir/streams/job/job.h"
#include "weir/streams/job/time_slice.h"
#include "weir/streams/sink/connector_sink_definition.h"
#include "weir/streams/source/topic_bounds.h"
#include "weir/streams/state/epoch_record.h"
#include "weir/streams/state/spill.h"

namespace weir::connect {
namespace {

constexpr Duration kSinkDeadLetterTimeout = 30s;
constexpr Duration kSinkOffsetsTimeout = 30s;
constexpr Duration kSlowTargetWarningAfter = 15s;
constexpr Duration kSinkIdleInterval = 30s;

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

// Appends the positions of `rejected`, which is sorted. `first` is the position of the batch. Returns that of the next one.
uint64_t add_positions(const columnar::Batch& rows, uint64_t first, std::span<const RejectedRow> rejected,
                       std::vector<PositionRange>& positions) {
  for (uint32_t row = 0; row < rows.rows; ++row) {
    const auto copies = static_cast<uint64_t>(std::abs(rows.weight(row)));
    if (!rejected.empty() && rejected.front().row == row) {
      positions.push_back({first, copies});
      rejected = rejected.subspan(1);
    }
    first += copies;
  }
  return first;
}

// Whatever else goes wrong is the target's fault, and may pass: a rotated password, a migration, a deployment.
bool needs_decision(const Error& error) {
  if (!postgres::sqlstate_of(error).empty()) return false;
  const SqlState state = error.sql_state();
  return state == SqlState::kObjectNotInPrerequisiteState || state == SqlState::kDuplicateTable ||
         state == SqlState::kInvalidParameterValue || error.code() == ErrorCode::kUnsupportedFeature;
}

}  // namespace

ConnectorSinkWriter::ConnectorSinkWriter(Context& context, client::Cluster& cluster, ConnectorSink& sink, streams::Job& job)
    : context_(context),
      cluster_(cluster),
      sink_(sink),
      job_(job),
      earlier_dead_letters_(sink.outbox().dead_letters()),
      inherited_id_(sink.outbox().sealed_id()),
      status_{.connector = sink.definition().connector->options.connector.value},
      retry_(context.env(), status_, fmt::format("sink \"{}\"", sink.name())) {}

Status ConnectorSinkWriter::status() const {
  constexpr int64_t kUsPerMs = 1000;
  Status status = status_;
  const CommitOutbox& outbox = sink_.outbox();
  if (status.state == State::kRunning && outbox.is_new()) status.state = State::kSnapshotting;
  if (const std::optional<columnar::TimestampUs> since = outbox.pending_since()) {
    if (status.state == State::kRunning) status.state = State::kRetrying;
    if (status.failing_since_ms == 0 || *since / kUsPerMs < status.failing_since_ms) status.failing_since_ms = *since / kUsPerMs;
  }
  status.dead_letters = outbox.dead_letters() - earlier_dead_letters_;
  status.records = outbox.written_rows();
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
  if (const uint64_t lacking = outbox.kept_dead_letters() + outbox.unkept_dead_letters(); lacking > 0) {
    const std::string& topic = sink_.definition().connector->dead_letter_topic;
    std::string& text = status.warnings.emplace_back(fmt::format("rows that the target has rejected: {}", lacking));
    if (!topic.empty()) text += fmt::format("; see topic \"{}\"", topic);
    if (outbox.kept_dead_letters() > 0) text += fmt::format("; ALTER SINK ... RESEND sends {} again", outbox.kept_dead_letters());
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
    status.warnings.push_back(fmt::format(
        "its target has kept the rows from before a recovery, so it may differ from the result; {}", rebuild_advice(sink_)));
  }
  if (!connector_warning_.empty()) status.warnings.push_back(connector_warning_);
  return status;
}

Task<void> ConnectorSinkWriter::run(runtime::StopToken stop) {
  partial_ = {};
  for (bool again = true; again;) {
    const uint64_t delivered = partial_.rows;
    const Result<void> ended = co_await write_all(stop);
    if (partial_.rows > delivered && partial_.refusals == 0) retry_.reset();
    batch_started_at_.reset();
    sink_.set_connector_bytes(0);
    if (!stop.stop_requested()) error_ = ended.error();
    if (job_.replica_status().is_fenced) break;
    co_await store_effects(stop);
    const Error& error = ended.error();
    const bool is_retried = !needs_decision(error) && !is_transient(error);
    again = co_await retry_.after_failure(
        is_retried ? Error(ErrorCode::kUnavailable, error.message().empty() ? error.describe() : error.message()) : error, stop);
  }
}

void ConnectorSinkWriter::request_flush() {
  sink_.outbox().request_flush();
  job_.wake();
}

void ConnectorSinkWriter::request_resend(int64_t at_us) {
  sink_.outbox().request_resend(at_us);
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
  outbox.set_numbers_rows(!job_.has_previous_readers());
  const bool was_new = outbox.is_new();
  WEIR_CO_TRY(SinkTarget target, co_await connector->open(was_new, stop));
  if (!sink_.definition().connector->stores_progress()) target.progress = outbox.acknowledged_progress();
  if (context_.knows_recoveries()) WEIR_CO_CHECK(co_await follow_recoveries(&target, stop));
  if (!outbox.has_base() && !sink_.has_lost_state())
    WEIR_CO_CHECK(check_former_rows(*connector, sink_.definition().connector->former_rows));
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
    WEIR_CO_CHECK(co_await wait_for_commit(connector.get(), stop));
  }
}

Task<Result<void>> ConnectorSinkWriter::wait_for_commit(SinkConnector* connector, runtime::StopToken stop) {
  CommitOutbox& outbox = sink_.outbox();
  runtime::Executor& executor = context_.env().executor;
  outbox.set_numbers_rows(!job_.has_previous_readers());
  if (pacing_.commit_at() > executor.now()) WEIR_CO_CHECK(co_await runtime::sleep_until(executor, pacing_.commit_at(), stop));
  const bool gives_up_rows =
      sink_.definition().connector->on_rejection == streams::OnRejection::kDeadLetter && outbox.blames_pending_rows();
  for (MonoTime idle_at = executor.now() + kSinkIdleInterval; !outbox.ready();) {
    MonoTime wake_at = idle_at;
    if (outbox.pending_since() && (gives_up_rows || executor.now() >= pacing_.retry_at())) {
      outbox.request_retry();
      job_.wake();
    } else if (outbox.pending_since()) {
      wake_at = std::min(wake_at, pacing_.retry_at());
    }
    (void)co_await outbox.wakeups().wait(executor, Deadline::at(wake_at), stop);
    if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    if (outbox.ready() || executor.now() < idle_at) continue;
    co_await connector->on_idle();
    WEIR_CO_CHECK(co_await maintain(connector, stop));
    idle_at = executor.now() + kSinkIdleInterval;
  }
  co_return Result<void>();
}

Task<Result<void>> ConnectorSinkWriter::maintain(SinkConnector* connector, runtime::StopToken stop) {
  if (!connector->needs_maintenance()) co_return Result<void>();
  WEIR_CO_CHECK(co_await job_.confirm_ownership(stop));
  co_await connector->maintain();
  connector_warning_ = connector->warning();
  co_return Result<void>();
}

Task<Result<void>> ConnectorSinkWriter::run_pass(SinkConnector* connector, Pass pass, runtime::StopToken stop) {
  streams::TimeSlice slice(context_.env());
  slice.restart();
  commit_copies_ = 0;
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
    std::ranges::sort(rejected, {}, &RejectedRow::row);
    commit_copies_ = add_positions(rows, commit_copies_, rejected, partial_.rejected);
    if (!rejected.empty()) WEIR_CO_CHECK(co_await reject(&rows, std::move(rejected), stop));
    if (slice.is_expired()) co_await slice.yield_turn();
    if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  }
  co_return Result<void>();
}

void ConnectorSinkWriter::begin_attempt(const SinkCommit& commit) {
  const streams::ConnectorSinkDefinition& definition = *sink_.definition().connector;
  CommitOutbox& outbox = sink_.outbox();
  writes_dead_letters_ = commit.blames_rows && definition.on_rejection == streams::OnRejection::kDeadLetter;
  if (definition.stores_progress()) {
    partial_ = {.id = commit.progress.id};
  } else if (partial_.id != commit.progress.id) {
    // The requests from the last split on are repeated.
    partial_ = {.id = commit.progress.id, .rows = outbox.split().first, .split = outbox.split(), .rejected = outbox.rejected()};
    if (partial_.id == inherited_id_ && !outbox.is_blocked()) doubt();
  }
  outbox.set_blocked(false);
}

// A sink that waits behind a rejected row gains nothing from finding it. The others must get past it at some time.
void ConnectorSinkWriter::doubt() {
  if (sink_.outbox().rows().key) return;  // its rows can be repeated
  const bool waits = sink_.definition().connector->on_rejection == streams::OnRejection::kRetry;
  partial_.in_doubt_until = waits ? kFarFuture : context_.env().executor.now() + streams::kDeliveryFailureTimeMax;
}

Task<Result<void>> ConnectorSinkWriter::write_commit(SinkConnector* connector, SinkCommit commit, runtime::StopToken stop) {
  CommitOutbox& outbox = sink_.outbox();
  WEIR_CO_CHECK(co_await job_.confirm_ownership(stop));
  batch_started_at_ = context_.env().executor.now();
  begin_attempt(commit);
  WEIR_CO_CHECK(co_await connector->begin(with_target_history(commit, outbox, job_.dataflow_status(sink_.name()).issues), stop));
  WEIR_CO_CHECK(co_await run_pass(connector, Pass::kWrite, stop));
  WEIR_CO_TRY(const bool has_skipped_rows, co_await connector->finish_writes());
  if (has_skipped_rows) WEIR_CO_CHECK(co_await run_pass(connector, Pass::kFindSkipped, stop));
  std::ranges::sort(partial_.rejected, {}, &PositionRange::first);
  WEIR_CO_CHECK(co_await store_partial(stop));
  outbox.set_suppressed_changes(connector->suppressed_changes());
  WEIR_CO_CHECK(co_await job_.confirm_ownership(stop));
  const std::optional<SinkCommit> sealed = outbox.ready();
  WEIR_ASSERT(sealed && sealed->progress.id == commit.progress.id && sealed->progress.offsets == commit.progress.offsets);
  WEIR_CO_CHECK(co_await connector->commit(stop));
  batch_started_at_.reset();
  sink_.set_connector_bytes(connector->memory_bytes());

  uint64_t rejected = 0;
  for (const PositionRange& range : partial_.rejected) rejected += range.count;
  const CommitOutcome outcome{.is_retry = commit.is_retry,
                              .had_pending_rows = outbox.pending_since().has_value(),
                              .has_rejected = rejected > 0 && !writes_dead_letters_,
                              .has_accepted = rejected < commit_copies_};
  if (outcome.has_rejected && !outcome.is_retry) outbox.on_refused();
  if (outcome.has_accepted && (rejected == 0 || connector->has_accepted_since_refusal())) outbox.on_accepted();
  outbox.acknowledge();
  pacing_.on_commit(outcome, context_.env().executor.now(), context_.env().random);
  if (outcome.has_rejected) report_pending_rows();
  co_return Result<void>();
}

void ConnectorSinkWriter::report_pending_rows() {
  std::string message = rejection_text();
  if (message != status_.last_error) context_.env().log.warning("sink \"{}\" is retrying: {}", sink_.name(), message);
  status_.last_error = std::move(message);
  status_.last_error_ms = context_.env().clock.wall_ms();
  ++status_.errors;
}

std::string ConnectorSinkWriter::rejection_text() const {
  const bool is_dead_letter = sink_.definition().connector->on_rejection == streams::OnRejection::kDeadLetter;
  const char* const remedy =
      is_dead_letter          ? "It becomes a dead letter once the target accepts another row, or at ALTER SINK ... RESEND"
      : keeps_rejected_rows() ? "It is retried until the target accepts it or its key changes; other rows continue. To skip such "
                                "rows, replace the sink with on_error = 'dead_letter'"
                              : "It is retried, and later rows wait for it. To skip such rows, replace the sink with on_error = "
                                "'dead_letter'";
  return fmt::format("the target rejected a row: {}. {}", on_one_line(last_rejection_), remedy);
}

bool ConnectorSinkWriter::keeps_rejected_rows() const {
  // A process of an earlier release would forget them.
  if (job_.has_previous_readers()) return false;
  if (sink_.definition().connector->on_rejection == streams::OnRejection::kDeadLetter) return true;
  // Rows without a key keep their order, and the offsets in the target must not cover a row that it lacks.
  return sink_.outbox().rows().key && !sink_.outbox().rows().can_resume;
}

Task<Result<void>> ConnectorSinkWriter::reject(const columnar::Batch* rows, std::vector<RejectedRow> rejected,
                                               runtime::StopToken stop) {
  const streams::ConnectorSinkDefinition& definition = *sink_.definition().connector;
  last_rejection_ = rejected.front().error.message();
  if (last_rejection_.ends_with('.')) last_rejection_.pop_back();
  if (definition.on_rejection == streams::OnRejection::kStop || !keeps_rejected_rows()) {
    sink_.outbox().set_blocked(true);
    job_.wake();
  }
  if (definition.on_rejection == streams::OnRejection::kStop) {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   fmt::format("the target rejected a row: {}. Change the target and run ALTER SINK ... RESUME, or replace the "
                               "sink with on_error = 'dead_letter'",
                               last_rejection_));
  }
  if (!keeps_rejected_rows()) co_return fail(ErrorCode::kUnavailable, rejection_text());
  if (!writes_dead_letters_) co_return Result<void>();
  WEIR_CO_CHECK(co_await job_.confirm_ownership(stop));
  runtime::Executor& executor = context_.env().executor;
  const client::Patience patience{Deadline::at(executor.now() + kSinkDeadLetterTimeout), std::move(stop)};
  co_return co_await write_dead_letters(&executor, &cluster_, definition.dead_letter_topic, &sink_.outbox().rows(), rows,
                                        std::move(rejected), patience);
}

Task<Result<void>> ConnectorSinkWriter::store_partial(runtime::StopToken stop) {
  CommitOutbox& outbox = sink_.outbox();
  outbox.set_partial(partial_, writes_dead_letters_);
  job_.wake();
  while (!outbox.ready()) WEIR_CO_CHECK(co_await outbox.wakeups().wait(context_.env().executor, Deadline::never(), stop));
  batch_started_at_ = context_.env().executor.now();
  co_return Result<void>();
}

}  // namespace weir::connect
