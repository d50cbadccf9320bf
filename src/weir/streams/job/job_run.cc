// The main loop of a job: reads records, runs epochs and stores them.
#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/streams/job/job_inputs.h"
#include "weir/streams/job/job_state.h"

namespace weir::streams {

namespace {

constexpr Duration kIdleEpochInterval = 1s;  // advances time for windows and alerts when no records arrive
constexpr Duration kDiskRetryDelay = 1s;
constexpr Duration kBadRecordLogInterval = 60s;

bool is_retriable(const Error& error) { return error.code() == ErrorCode::kNoSpace || error.code() == ErrorCode::kUnavailable; }

}  // namespace

Task<Result<void>> Job::State::run(runtime::StopToken stop) {
  WEIR_ASSERT(!is_released);
  // The job of a query is never abandoned: its dataflow ends the work itself.
  dataflows.start(options.dir.empty() ? runtime::StopToken() : stop);
  feed.start();
  if (!options.dir.empty()) tasks.spawn(&sync_loop, this);
  Result<void> running;
  while (running && !stop.stop_requested() && !dataflows.is_abandoned()) running = co_await run_epoch(stop);
  if (running && dataflows.over_limit()) running = fail(ErrorCode::kOutputTooLarge, dataflows.over_limit()->reason);
  if (!running) failure = running.error();
  if (dataflows.over_limit()) release_state();
  dataflows.set_idle();
  co_await end();
  if (!running) co_return running;
  if (sync_failure) co_return fail(*sync_failure);
  co_return Result<void>();
}

// Syncs everything that was written, unless a sync has failed: the result of another would be meaningless.
Task<void> Job::State::end() {
  co_await feed.close();
  count_buffers();
  is_ending = true;
  sync_wakeups.notify_all();
  (void)co_await tasks.join();
  durable_epoch_tracker->close();
  if (!dataflows.is_abandoned()) notify_durable();
}

void Job::State::interrupt() {
  feed.interrupt();
  interruptions.notify_all();
}

void Job::State::release_state() {
  is_released = true;
  tables.clear();
  dataflows.release_state();
}

void Job::State::count_buffers() {
  buffers.set_buffer_bytes(buffer_bytes());
  feed.limit_prefetch(buffers.buffer_allowance());
}

Task<Result<void>> Job::State::run_epoch(runtime::StopToken stop) {
  notify_durable();
  count_buffers();
  Result<void> gathered = co_await read_records(stop);
  // The records that were read before the error are still processed.
  is_last_epoch = !gathered;
  WEIR_CO_CHECK(co_await end_epoch(stop));
  if (sync_failure) co_return fail(*sync_failure);
  co_return gathered;
}

// Reads until the epoch is over.
Task<Result<void>> Job::State::read_records(runtime::StopToken stop) {
  size_t count = 0;
  size_t bytes = 0;
  MonoTime first;
  while (!dataflows.is_abandoned()) {
    MonoTime until = epoch_finished_at + kIdleEpochInterval;
    if (count > 0) {
      if (count >= kEpochRowsMax || bytes >= kEpochBytesMax || now() >= first + kEpochTimeMax || dataflows.is_epoch_full(bytes))
        break;
      until = std::min(first + kEpochTimeMax, now() + kEpochIdleTimeout);
    } else {
      if (is_woken || dataflows.needs_epoch(wall_us())) until = std::min(until, epoch_finished_at + kEpochIdleTimeout);
      if (now() >= until || sync_failure) break;
      if (dataflows.check_backpressure()) {
        // Empty epochs continue, because they store the sink's next batches.
        (void)co_await interruptions.wait(env.executor, Deadline::at(until), stop);
        if (stop.stop_requested()) break;
        notify_durable();
        continue;
      }
    }
    const auto slice = co_await feed.next(kEpochRowsMax - count, {Deadline::at(until), stop});
    if (!slice && slice.error().code() == ErrorCode::kCancelled) break;
    if (!slice) co_return fail(slice.error());
    if (!*slice) {
      if (count > 0 && now() >= until) break;
      if (count == 0) notify_durable();
      continue;
    }
    if (count == 0) first = now();
    count += (*slice)->records.size();
    epoch_records = count;
    bytes += (*slice)->bytes;
    co_await decode_slice(&**slice);
  }
  co_return Result<void>();
}

Task<void> Job::State::decode_slice(const SourceFeed::Slice* slice) {
  for (const SourceFeed::Reader& reader : slice->readers) {
    SourceRows& into = rows[reader.source];
    watermarks[reader.source][reader.watermark_index].on_records_read();
    dataflows.progress().on_records_read(reader.source, slice->partition, slice->records.front().offset,
                                         slice->records.back().offset);
    into.begin(slice->partition, reader.watermark_index);
    for (std::span<const record::Record> left = slice->records; !left.empty();) {
      if (into.is_full()) co_await flush(reader.source);
      left = left.subspan(into.add(left));
    }
  }
}

Task<void> Job::State::flush(size_t source) {
  if (rows[source].is_empty()) co_return;
  const SourceBatch batch = rows[source].take(watermarks[source]);
  co_await dataflows.change(source, &rows[source], &batch);
}

Task<void> Job::State::flush_all() {
  for (size_t source = 0; source < rows.size(); ++source) co_await flush(source);
}

TimestampUs Job::State::advance_watermarks() {
  Watermark all;
  for (const size_t source : dataflows.sources_read()) {
    const bool is_known = feed.has_partition_metadata(source);
    const bool has_time_column = sources[source].time_column.has_value();
    SourceWatermark& own = watermarks[source];
    const TimestampUs time = own.advance(is_known);
    // The watermark of a stream keeps advancing while it is idle, so waiting for it costs little. The watermark of a table is the
    // time of its last change.
    const Duration idle_after = has_time_column && time != kNoTime ? kSourceIdleAfter : options.idle_partition;
    const Watermark watermark({.time = time,
                               .has_time_column = has_time_column,
                               .is_idle = is_known && own.is_idle_for(idle_after),
                               .is_catching_up = feed.is_catching_up(std::span(&source, 1)),
                               .is_at_end = is_known && feed.lag(std::span(&source, 1)) == 0});
    dataflows.progress().set_watermark(source, watermark);
    all.merge(watermark);
  }
  return std::max(frontier.watermark, all.for_alerts());
}

Task<Result<void>> Job::State::end_epoch(runtime::StopToken stop) {
  if (!options.planted_position_before_state) co_await flush_all();
  feed.report_log_ends();
  std::vector<StoredPosition> positions = feed.positions();
  Frontier next{frontier.epoch + 1, {}, advance_watermarks(), wall_us()};
  for (const StoredPosition& stored : positions) next.positions.push_back(stored.position);
  is_woken = false;
  co_await dataflows.finish_epoch(&next);
  if (dataflows.is_abandoned()) co_return Result<void>();
  dataflows.publish(next);
  feed.mark_published();
  records += std::exchange(epoch_records, 0);
  frontier = std::move(next);
  epoch_finished_at = now();
  publications.notify_all();
  if (options.on_published) options.on_published();
  log_bad_records();
  // An epoch in which only time has passed is not stored.
  Result<void> stored;
  const bool has_progress = positions != stored_positions || has_changes();
  const bool is_awaited = durable_epoch_tracker->requested_epoch() > log.written_epoch();
  if (is_awaited || (has_progress && !can_defer_store(stop))) stored = co_await store(std::move(positions), stop);
  if (options.planted_position_before_state) co_await flush_all();
  co_return stored;
}

bool Job::State::can_defer_store(const runtime::StopToken& stop) const {
  if (is_last_epoch || stop.stop_requested() || dataflows.needs_store() || now() >= stored_at + options.sync_interval)
    return false;
  // Each store of a downstream job forces its upstream jobs to sync.
  return is_catching_up() || (options.inputs != nullptr && !dataflows.has_unsynced_output());
}

void Job::State::on_sync_request() {
  if (durable_epoch_tracker->requested_epoch() > log.written_epoch()) {
    is_woken = true;
    interrupt();
  } else {
    sync_is_urgent = true;
    sync_wakeups.notify_all();
  }
}

// While catching up, large epochs follow each other immediately and change the same rows repeatedly. Every fsync on this disk
// would wait for their writes, so one record stores the changes of many epochs.
bool Job::State::is_catching_up() const { return feed.lag() >= static_cast<int64_t>(kEpochRowsMax); }

bool Job::State::has_changes() const {
  return std::ranges::any_of(tables, [](const Table* table) { return table->changes() > 0; });
}

Task<Result<void>> Job::State::store(std::vector<StoredPosition> positions, runtime::StopToken stop) {
  stored_positions = std::move(positions);
  stored_at = now();
  if (options.dir.empty()) {
    for (Table* table : tables) table->take_changes([](std::string_view, std::optional<std::string_view>) {});
    dataflows.on_durable(frontier.epoch);
    co_return Result<void>();
  }
  EpochHeader head{.epoch = frontier.epoch,
                   .now = frontier.now,
                   .watermark = frontier.watermark,
                   .positions = stored_positions,
                   .stopped = {}};
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow) {
    if (dataflows.stopped(dataflow)) head.stopped.push_back({dataflow, *dataflows.stopped(dataflow)});
  }
  for (const SourceWatermark& of_source : watermarks) head.source_watermarks.push_back(of_source.watermark());
  log.prepare(std::move(head));
  count_buffers();
  if (options.inputs != nullptr) WEIR_CO_CHECK(co_await options.inputs->wait_until_durable(&env, stop));
  for (;;) {
    const Result<void> written = co_await log.write();
    if (written) break;
    if (!is_retriable(written.error())) co_return written;
    if (!disk_error) env.log.warning("job in {} cannot store its state; retrying: {}", options.dir, written.error().describe());
    disk_error = written.error().within("waiting for disk space to store the state");
    const Result<void> slept = co_await sleep_until(env.executor, now() + kDiskRetryDelay, stop);
    if (!slept) co_return Result<void>();  // the records will be read again
  }
  disk_error.reset();
  sync_is_urgent =
      sync_is_urgent || dataflows.has_unsynced_output() || durable_epoch_tracker->requested_epoch() > log.durable_epoch();
  sync_wakeups.notify_all();
  co_return Result<void>();
}

Task<void> Job::State::sync_loop(State* self) {
  MonoTime synced_at = self->now();
  for (;;) {
    const bool is_behind = self->log.durable_epoch() < self->log.written_epoch();
    const MonoTime due = is_behind ? synced_at + self->options.sync_interval : kFarFuture;
    if (!is_behind && self->is_ending) co_return;
    if (!self->is_ending && !(is_behind && self->sync_is_urgent) && self->now() < due) {
      (void)co_await self->sync_wakeups.wait(self->env.executor, Deadline::at(due));
      continue;
    }
    self->sync_is_urgent = false;
    const Result<void> synced = co_await self->log.sync();
    synced_at = self->now();
    if (!synced && (self->is_ending || !is_retriable(synced.error()))) {
      self->sync_failure = synced.error();
      self->interrupt();
      co_return;
    }
    self->durable_epoch_tracker->advance(self->log.durable_epoch());
    self->interrupt();  // dataflows are waiting for on_durable()
  }
}

void Job::State::notify_durable() {
  const uint64_t epoch = options.planted_send_before_sync ? log.written_epoch() : log.durable_epoch();
  if (epoch <= notified_durable_epoch) return;
  notified_durable_epoch = epoch;
  dataflows.on_durable(epoch);
}

void Job::State::log_bad_records() {
  uint64_t bad = 0;
  const std::string* last = nullptr;
  for (const SourceRows& source : rows) {
    bad += source.counts().bad_records;
    if (!source.counts().last_bad_record.empty()) last = &source.counts().last_bad_record;
  }
  if (bad == bad_records_logged || (bad_records_logged > 0 && now() < bad_records_logged_at + kBadRecordLogInterval)) return;
  env.log.warning("records skipped because they do not match the source's schema: {}; last record: {}", bad - bad_records_logged,
                  *last);
  bad_records_logged = bad;
  bad_records_logged_at = now();
}

}  // namespace weir::streams
