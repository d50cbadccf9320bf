// The main loop of a job: reads records, runs epochs and stores them.
#include <algorithm>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/prefetch.h"
#include "weir/streams/job/job_inputs.h"
#include "weir/streams/job/job_state.h"

namespace weir::streams {

namespace {

constexpr Duration kIdleEpochInterval = 1s;  // advances time for windows and alerts when no records arrive
// Idle epochs begin at multiples of this, so that the shard wakes up once for many jobs.
constexpr Duration kIdleEpochGrid = 250ms;
// How often a dataflow is asked whether it needs an epoch, if it will need one before the next idle epoch.
constexpr Duration kTimerPollInterval = 50ms;
// The chunks whose rows are passed to the dataflows together, so that a worker thread gets enough work.
constexpr size_t kTakenChunksMax = 16;
// While views catch up, an epoch's limits in bytes and time are extended this many times, so that a changed group or join key is
// emitted and rewritten less often.
constexpr size_t kEpochExtensionsMax = 3;
// The shard encodes the rows of views that are being read, so it lets no more than these accumulate.
constexpr size_t kShardEncodedRowsMax = 262'144;
constexpr Duration kResumeAttemptTimeMax = 10s;
constexpr Duration kBadRecordLogInterval = 60s;

void discard_table_changes(const std::vector<Table*>& tables) {
  for (Table* const table : tables) table->take_changes([](std::string_view, std::optional<std::string_view>) {});
}

size_t pending_bytes_of_job(JobDataflows& dataflows) {
  size_t bytes = 0;
  for (size_t i = 0; i < dataflows.size(); ++i) bytes += dataflows.stopped(i) ? 0 : dataflows[i].pending_bytes();
  return bytes;
}

}  // namespace

Task<Result<void>> Job::State::run(runtime::StopToken stop) {
  WEIR_ASSERT(!is_released);
  phase.advance(JobPhase::kRunning);
  log.begin_run(stop);
  // The job of a query is never abandoned: its dataflow ends the work itself.
  dataflows.start(options.dir.empty() ? runtime::StopToken() : stop, !options.dir.empty());
  Result<void> running = co_await wait_for_start_offsets(stop);
  if (running && !has_unstored_start) co_await apply_resume_requests(stop);
  if (running && !has_unstored_start) {
    co_await feed.find_omitted_records(stop);
    feed.start();
    input_control.start();
  }
  if (running) log.begin_epochs();
  while (running && !stop.stop_requested() && !dataflows.is_abandoned()) {
    notify_durable();
    log.count_buffers();
    // Waiting here lets all jobs reuse the same coroutine frames for their epochs.
    while (should_wait(stop)) {
      (void)co_await feed.wakeups().wait(env.executor, Deadline::never(), stop);
      prefetch();
      dataflows.begin_time_slice();
      notify_durable();
    }
    running = co_await run_epoch(stop);
  }
  co_await dataflows.end_loans();
  if (!dataflows.is_abandoned()) dataflows.before_store();
  // The next owner must neither miss rows that readers have seen, nor repeat output that was acknowledged.
  if (running && !options.dir.empty() && !log.store().has_prepared() && !dataflows.is_abandoned() && !has_unstored_start &&
      (schedule.has_deferred() || has_changes()))
    running = co_await run_epoch(stop);
  co_await dataflows.end_loans();
  if (running && dataflows.over_limit()) running = fail(ErrorCode::kOutputTooLarge, dataflows.over_limit()->reason);
  if (!running) failure = running.error();
  if (dataflows.over_limit()) release_state();
  dataflows.set_idle();
  co_await end();
  phase.advance(JobPhase::kStopped);
  if (!running) co_return running;
  if (log.failure()) co_return fail(*log.failure());
  co_return Result<void>();
}

Task<Result<void>> Job::State::wait_for_start_offsets(runtime::StopToken stop) {
  while (has_unstored_start && !stop.stop_requested()) {
    const Result<void> stored = co_await store_start_offsets({Deadline::never(), stop});
    if (stored) break;
    if (!feed.needs_start_offsets() && !is_transient_log_error(stored.error())) co_return stored;
    (void)co_await sleep_until(env.executor, now() + kJobRetryDelay, stop);
  }
  co_return Result<void>();
}

Task<void> Job::State::apply_resume_requests(runtime::StopToken stop) {
  std::map<size_t, int64_t> pending;  // by dataflow
  ResumeRequest choice;
  for (const auto& [name, request] : resume_requests) {
    const std::optional<size_t> dataflow = find_dataflow(name);
    if (!dataflow || dataflows.progress().issues(*dataflow).has_resumed(request.id)) continue;
    pending[*dataflow] = request.id;
    if (request.from && request.id > choice.id) choice = request;
  }
  while (!pending.empty() && !stop.stop_requested()) {
    const client::Patience patience{Deadline::at(now() + kResumeAttemptTimeMax), stop};
    const Result<std::vector<SourceFeed::PassedGap>> gaps = co_await feed.pass_gaps(choice.from, patience);
    if (gaps) {
      for (const SourceFeed::PassedGap& gap : *gaps) report_gap(gap);
      for (const auto& [dataflow, id] : pending) dataflows.progress().issues(dataflow).set_resumed(id);
      break;
    }
    (void)co_await sleep_until(env.executor, now() + kJobRetryDelay, stop);
  }
}

void Job::State::report_gap(const SourceFeed::PassedGap& gap) {
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow) {
    const auto is_input = [&](size_t source) {
      return std::ranges::count(dataflows[dataflow].inputs(), sources[source].name) > 0;
    };
    if (std::ranges::none_of(gap.sources, is_input)) continue;
    env.log.warning("\"{}\" continues after a gap in its input: {}", dataflows[dataflow].name(), gap.description);
    dataflows.progress().issues(dataflow).add_gap(gap.description);
    for (const size_t source : gap.sources) {
      for (const auto& [partition, at] : gap.next)
        dataflows[dataflow].on_repositioned({source, gap.topic, partition, at.next, at.epoch});
    }
  }
}

Task<void> Job::State::end() {
  idle_timer.disarm();
  taken.clear();
  co_await input_control.close();
  feed.close();
  if (own_readers != nullptr) co_await own_readers->close();
  log.count_buffers();
  co_await log.end_run();
  log.count_buffers();
  log.tracker()->close();
  if (!dataflows.is_abandoned()) notify_durable();
}

void Job::State::interrupt() { feed.wakeups().notify_all(); }

void Job::State::release_state() {
  is_released = true;
  tables.clear();
  if (follower != nullptr) follower->keep_only_results();
  dataflows.release_state();
}

Task<Result<void>> Job::State::run_epoch(runtime::StopToken stop) {
  Result<void> gathered = co_await read_records(stop);
  // The records that were read before the error are still processed.
  WEIR_CO_CHECK(co_await end_epoch(/*is_last=*/!gathered, stop));
  if (epoch_failure) co_return fail(*epoch_failure);
  if (log.failure()) co_return fail(*log.failure());
  co_return gathered;
}

Job::State::IdleWait Job::State::idle_wait() const {
  const MonoTime latest = epoch_finished_at + kIdleEpochInterval;
  MonoTime epoch_at{latest.ns - latest.ns % kIdleEpochGrid.count()};
  // A record is prepared only directly after an epoch, when the tables of an outbox are consistent.
  if (schedule.has_deferred()) epoch_at = std::min(epoch_at, schedule.due(store_demand(), now()));
  if (now() >= epoch_at) return {epoch_at, epoch_at};
  const TimestampUs wall = wall_us();
  const bool is_due = is_woken || input_control.needs_epoch();
  if (!is_due && !dataflows.needs_epoch(wall + (epoch_at - now()) / 1us)) return {epoch_at, epoch_at};
  if (!is_due && !dataflows.needs_epoch(wall)) return {epoch_at, std::min(epoch_at, now() + kTimerPollInterval)};
  const MonoTime soon = std::min(epoch_at, epoch_finished_at + kEpochIdleTimeout);
  return {soon, soon};
}

bool Job::State::should_wait(const runtime::StopToken& stop) {
  if (dataflows.is_abandoned() || stop.stop_requested() || log.failure()) return false;
  if (is_suspended()) {
    idle_timer.set(now() + kTimerPollInterval);
    return true;
  }
  // Empty epochs continue during backpressure, because they store the sink's next batches.
  is_paused = dataflows.check_backpressure();
  input_control.plan();
  if (!is_paused && feed.can_take()) return false;
  const IdleWait idle = idle_wait();
  if (now() >= idle.epoch_at || dataflows.is_abandoned()) return false;
  idle_timer.set(std::min(idle.poll_at, input_control.next_poll()));
  return true;
}

void Job::State::prefetch() const {
  prefetch_object(*this);
  prefetch_front(sources);
  watermarks.prefetch();
  prefetch_front(frontier.positions);
  prefetch_front(stored_positions);
  __builtin_prefetch(taken.data());
  log.prefetch();
  dataflows.prefetch();
  feed.prefetch();
}

// Reads until the epoch is over. The readers wait for further records of a burst, so the job does not.
Task<Result<void>> Job::State::read_records(runtime::StopToken stop) {
  size_t count = 0;
  size_t bytes = 0;
  size_t bytes_max = kEpochBytesMax;
  size_t extensions = 0;
  MonoTime until = now() + kEpochTimeMax;
  if (is_paused || log.failure()) co_return Result<void>();
  while (!dataflows.is_abandoned() && !stop.stop_requested() && !is_suspended()) {
    if (count >= kEpochRowsMax || (count > 0 && dataflows.is_epoch_full(bytes))) break;
    if (count > 0 && (bytes >= bytes_max || now() >= until)) {
      if (++extensions > kEpochExtensionsMax || !is_catching_up() || !dataflows.has_only_views()) break;
      co_await process_taken();
      if (pending_bytes_of_job(dataflows) >= kEpochBytesMax) break;
      bytes_max = bytes + kEpochBytesMax;
      until = now() + kEpochTimeMax;
      continue;
    }
    WEIR_CO_TRY(SourceFeed::Input input, feed.take());
    if (input.chunk == nullptr) {
      input_control.update();
      if (feed.has_input()) continue;
      if (now() >= until || !((count > 0 && feed.expects_more()) || input_control.awaits_records())) break;
      (void)co_await feed.wakeups().wait(env.executor, Deadline::at(std::min(until, input_control.next_poll())), stop);
      dataflows.begin_time_slice();
      continue;
    }
    count += input.chunk->records;
    epoch_records = count;
    bytes += input.chunk->record_bytes;
    if (options.planted == PlantedBug::kPositionBeforeState) co_await process_taken();
    taken.push_back(std::move(input));
    const bool takes_more =
        options.workers != nullptr && taken.size() < kTakenChunksMax && feed.has_input() && dataflows.has_memory_headroom();
    if (!takes_more && options.planted != PlantedBug::kPositionBeforeState) co_await process_taken();
  }
  co_return Result<void>();
}

Task<void> Job::State::process_taken() {
  for (const SourceFeed::Input& input : taken) {
    for (size_t i = 0; i < input.sources.size(); ++i) {
      for (const DecodedChunk::Range& range : input.chunk->ranges)
        dataflows.progress().on_records_read(input.sources[i], range.partition, range.first,
                                             Offset(range.after.next.value() - 1));
      const DecodedChunk::Rows& rows = input.chunk->rows_of(input.decodings[i].decoding_text);
      for (const SourceBatch& batch : rows.batches) co_await dataflows.change(input.sources[i], &rows.decoding->rows, &batch);
    }
  }
  co_await dataflows.run_calls();
  taken.clear();
}

Task<Result<void>> Job::State::end_epoch(bool is_last, runtime::StopToken stop) {
  if (options.planted != PlantedBug::kPositionBeforeState && !taken.empty()) co_await process_taken();
  feed.update();
  std::vector<StoredPosition> positions = feed.positions();
  Frontier next{frontier.epoch + 1, known_positions(positions), frontier.watermark, wall_us()};
  next.is_held = input_control.end_input();
  watermarks.advance(feed, now(), dataflows.progress(), next);
  is_woken = false;
  co_await dataflows.finish_epoch(&next);
  if (dataflows.has_loans()) co_await dataflows.end_loans();
  if (dataflows.is_abandoned()) co_return Result<void>();
  dataflows.publish(next, is_catching_up());
  feed.mark_published();
  if (next.is_held) next.positions = std::move(frontier.positions);
  frontier = std::move(next);
  records += epoch_records;
  input_control.on_published(frontier.epoch, std::exchange(epoch_records, 0) > 0);
  epoch_finished_at = now();
  if (options.on_published) options.on_published();
  log_bad_records();
  if (dataflows.has_read_failure()) co_return Result<void>();
  const bool has_progress = positions != stored_positions || dataflows.has_loans() || has_changes();
  std::optional<StoreDemand> demand;
  if (has_progress || log.is_awaited()) {
    demand = store_demand();
    demand->must_not_wait = is_last || stop.stop_requested() || dataflows.needs_store() ||
                            (options.workers != nullptr && dataflows.changes_of_read_views() >= kShardEncodedRowsMax);
  }
  const bool is_compacting = !schedule.has_part() && !stop.stop_requested() && update_compaction();
  Result<void> stored;
  if (schedule.end_epoch(demand, is_compacting, now())) stored = co_await store(std::move(positions), stop);
  is_woken = is_woken || log.store().encoder().is_compacting();
  if (stored) co_await dataflows.spill();
  if (options.planted == PlantedBug::kPositionBeforeState) co_await process_taken();
  co_return stored;
}

bool Job::State::update_compaction() {
  if (!log.store().encoder().is_compacting() && schedule.may_compact(now()) && log.store().encoder().is_oversized()) {
    log.begin_compaction();
    schedule.on_compaction(now());
  }
  return log.store().encoder().is_compacting();
}

StoreDemand Job::State::store_demand() const {
  const bool shares_stores = options.readers != nullptr && dataflows.has_only_views();
  return {.is_awaited = log.is_awaited(),
          .has_unsynced_output = dataflows.has_unsynced_output(),
          .is_catching_up = is_catching_up(),
          .is_appending = log.is_appending(),
          .is_first = log.store().written_epoch() == 0,
          .reads_other_jobs = options.inputs != nullptr,
          .view_subscriptions = shares_stores ? options.readers->subscriptions() : 0};
}

// While catching up, large epochs follow each other immediately and change the same rows repeatedly. Every fsync on this disk
// would wait for their writes, so one record stores the changes of many epochs.
bool Job::State::is_catching_up() const { return feed.lag() >= static_cast<int64_t>(kEpochRowsMax); }

bool Job::State::has_changes() const {
  return std::ranges::any_of(tables, [](const Table* table) { return table->changes() > 0; });
}

EpochHeader Job::State::epoch_header() const {
  EpochHeader head{.epoch = frontier.epoch,
                   .now = frontier.now,
                   .watermark = frontier.watermark,
                   .positions = stored_positions,
                   .stopped = {}};
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow) {
    if (dataflows.stopped(dataflow)) head.stopped.push_back({dataflow, *dataflows.stopped(dataflow)});
  }
  head.source_watermarks = watermarks.stored(dataflows.progress());
  return head;
}

Task<Result<void>> Job::State::store(std::vector<StoredPosition> positions, runtime::StopToken stop) {
  dataflows.before_store();
  std::vector<TakenChanges> changes;
  if (!options.dir.empty()) changes = co_await dataflows.take_large_changes();
  if (dataflows.has_read_failure()) co_return Result<void>();
  stored_positions = std::move(positions);
  schedule.on_stored(now());
  if (options.dir.empty()) {
    discard_table_changes(tables);
    dataflows.on_durable(frontier.epoch);
    co_return Result<void>();
  }
  log.prepare(epoch_header(), changes);
  if (options.inputs != nullptr) WEIR_CO_CHECK(co_await options.inputs->wait_until_durable(&env, stop));
  WEIR_CO_TRY(const bool is_written, co_await write_prepared(stop));
  if (!is_written) co_return Result<void>();  // the records will be read again
  log.request_sync(dataflows.has_unsynced_output() || log.tracker()->requested_epoch() > log.store().durable_epoch());
  co_return Result<void>();
}

Task<Result<bool>> Job::State::write_prepared(runtime::StopToken stop) {
  const auto on_unreadable = [this](const Table& table, const Error& error) { dataflows.on_unreadable(table, error); };
  co_return co_await log.write(on_unreadable, std::move(stop));
}

Task<bool> Job::State::store_part(std::vector<Table*> changed, runtime::StopToken stop) {
  schedule.on_part_stored();
  if (options.dir.empty()) {
    discard_table_changes(changed);
    co_return true;
  }
  log.prepare_part(changed);
  const Result<bool> written = co_await write_prepared(stop);
  log.count_buffers();
  if (!written) epoch_failure = written.error();
  co_return written.value_or(false);
}

void Job::State::notify_durable() {
  const uint64_t epoch =
      options.planted == PlantedBug::kSendBeforeSync ? log.store().written_epoch() : log.store().durable_epoch();
  if (epoch <= notified_durable_epoch) return;
  notified_durable_epoch = epoch;
  dataflows.on_durable(epoch);
}

void Job::State::log_bad_records() {
  const uint64_t bad = feed.counts().bad_records;
  if (bad == bad_records_logged || (bad_records_logged > 0 && now() < bad_records_logged_at + kBadRecordLogInterval)) return;
  env.log.warning("records skipped because they do not match the source's schema: {}; last record: {}", bad - bad_records_logged,
                  feed.counts().last_bad_record);
  bad_records_logged = bad;
  bad_records_logged_at = now();
}

}  // namespace weir::streams
