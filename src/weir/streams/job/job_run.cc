// The running half of a job: records in, epoch after epoch, and what is stored of them.
#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/streams/job/job_inputs.h"
#include "weir/streams/job/job_state.h"

namespace weir::streams {

namespace {

constexpr Duration kSettleEvery = 1s;  // time passes for windows and alerts though no record comes
constexpr Duration kRetryDisk = 1s;
constexpr Duration kTellBadRecordsEvery = 60s;

bool passes(const Error& error) { return error.code() == ErrorCode::kNoSpace || error.code() == ErrorCode::kUnavailable; }

}  // namespace

Task<Result<void>> Job::State::run(runtime::StopToken stop) {
  WEIR_ASSERT(!is_released);
  // A query's job is never abandoned: its part ends the work itself.
  parts.start(options.dir.empty() ? runtime::StopToken() : stop);
  feed.start();
  if (!options.dir.empty()) tasks.spawn(&keep_synced, this);
  Result<void> running;
  while (running && !stop.stop_requested() && !parts.is_abandoned()) running = co_await run_epoch(stop);
  if (running && parts.over_limit()) running = fail(ErrorCode::kOutputTooLarge, parts.over_limit()->reason);
  if (!running) failure = running.error();
  if (parts.over_limit()) release_state();
  parts.set_idle();
  co_await end();
  if (!running) co_return running;
  if (sync_failure) co_return fail(*sync_failure);
  co_return Result<void>();
}

// Everything that was written comes to the disk, unless the disk failed: what it would say then means nothing.
Task<void> Job::State::end() {
  co_await feed.close();
  is_ending = true;
  sync_news.notify_all();
  (void)co_await tasks.join();
  durability->close();
  if (!parts.is_abandoned()) tell_durable();
}

void Job::State::interrupt() {
  feed.interrupt();
  interruptions.notify_all();
}

void Job::State::release_state() {
  is_released = true;
  tables.clear();
  parts.release_state();
}

Task<Result<void>> Job::State::run_epoch(runtime::StopToken stop) {
  tell_durable();
  Result<void> gathered = co_await gather(stop);
  // What was read before the error counts.
  is_last_epoch = !gathered;
  WEIR_CO_CHECK(co_await end_epoch(stop));
  if (sync_failure) co_return fail(*sync_failure);
  co_return gathered;
}

// Reads until the epoch is over.
Task<Result<void>> Job::State::gather(runtime::StopToken stop) {
  size_t count = 0;
  size_t bytes = 0;
  MonoTime first;
  while (!parts.is_abandoned()) {
    MonoTime until = settled_at + kSettleEvery;
    if (count > 0) {
      if (count >= kEpochRowsMax || bytes >= kEpochBytesMax || now() >= first + kEpochTimeMax || parts.is_epoch_full(bytes))
        break;
      until = std::min(first + kEpochTimeMax, now() + kEpochQuiet);
    } else {
      if (is_woken || parts.wants_epoch(wall_us())) until = std::min(until, settled_at + kEpochQuiet);
      if (now() >= until || sync_failure) break;
      if (parts.waits_for_backlog()) {
        // Epochs without records continue: they store what the sink may send next.
        (void)co_await interruptions.wait(env.executor, Deadline::at(until), stop);
        if (stop.stop_requested()) break;
        tell_durable();
        continue;
      }
    }
    const auto piece = co_await feed.next(kEpochRowsMax - count, {Deadline::at(until), stop});
    if (!piece && piece.error().code() == ErrorCode::kCancelled) break;
    if (!piece) co_return fail(piece.error());
    if (!*piece) {
      if (count > 0 && now() >= until) break;
      if (count == 0) tell_durable();
      continue;
    }
    if (count == 0) first = now();
    count += (*piece)->records.size();
    gathered = count;
    bytes += (*piece)->bytes;
    co_await take(&**piece);
  }
  co_return Result<void>();
}

Task<void> Job::State::take(const SourceFeed::Piece* piece) {
  for (const SourceFeed::Reader& reader : piece->readers) {
    SourceRows& into = rows[reader.source];
    clocks[reader.source][reader.clock].read();
    parts.progress().note_read(reader.source, piece->partition, piece->records.front().offset, piece->records.back().offset);
    into.begin(piece->partition, reader.clock);
    for (const record::Record& record : piece->records) {
      if (into.is_full()) co_await flush(reader.source);
      into.add(record);
    }
  }
}

Task<void> Job::State::flush(size_t source) {
  if (rows[source].is_empty()) co_return;
  const SourceBatch batch = rows[source].take(clocks[source]);
  co_await parts.change(source, &rows[source], &batch);
}

Task<void> Job::State::flush_all() {
  for (size_t source = 0; source < rows.size(); ++source) co_await flush(source);
}

TimestampUs Job::State::advance_watermarks() {
  Watermark all;
  for (const size_t source : parts.sources_read()) {
    const bool is_known = feed.knows_partitions(source);
    const bool has_time_column = sources[source].time_column.has_value();
    PartitionClocks& own = clocks[source];
    const TimestampUs time = own.advance(is_known);
    // The watermark of a stream keeps running during a pause, so waiting for it costs little. That of a table is of its last
    // change.
    const Duration idle_after = has_time_column && time != kNoTime ? kSourceIdleAfter : options.idle_partition;
    const Watermark watermark({.time = time,
                               .has_time_column = has_time_column,
                               .is_idle = is_known && own.is_idle_for(idle_after),
                               .is_catching_up = feed.is_catching_up(std::span(&source, 1))});
    parts.progress().set_watermark(source, watermark);
    all.merge(watermark);
  }
  return std::max(frontier.watermark, all.for_alerts());
}

Task<Result<void>> Job::State::end_epoch(runtime::StopToken stop) {
  if (!options.planted_position_before_state) co_await flush_all();
  feed.hear_ends();
  std::vector<StoredPosition> positions = feed.positions();
  Frontier next{frontier.epoch + 1, {}, advance_watermarks(), wall_us()};
  for (const StoredPosition& stored : positions) next.positions.push_back(stored.position);
  is_woken = false;
  co_await parts.settle(&next);
  if (parts.is_abandoned()) co_return Result<void>();
  parts.publish(next);
  feed.note_published();
  records += std::exchange(gathered, 0);
  frontier = std::move(next);
  settled_at = now();
  publications.notify_all();
  tell_of_bad_records();
  // Time that passes changes nothing that must be kept.
  Result<void> stored;
  const bool has_news = positions != stored_positions || has_changes();
  const bool is_awaited = durability->wanted() > log.written_epoch();
  if (is_awaited || (has_news && !can_defer_store(stop))) stored = co_await store(std::move(positions), stop);
  if (options.planted_position_before_state) co_await flush_all();
  co_return stored;
}

bool Job::State::can_defer_store(const runtime::StopToken& stop) const {
  if (is_last_epoch || stop.stop_requested() || parts.needs_store() || now() >= stored_at + options.sync_interval) return false;
  // Each store of a follower costs the jobs that it follows a sync.
  return is_catching_up() || (options.inputs != nullptr && !parts.has_outbox());
}

void Job::State::note_sync_request() {
  if (durability->wanted() > log.written_epoch()) {
    is_woken = true;
    interrupt();
  } else {
    sync_is_urgent = true;
    sync_news.notify_all();
  }
}

// Then large epochs follow each other at once and change the same rows again and again. Every sync of a file on this disk waits
// for what they write, so one record holds the changes of many.
bool Job::State::is_catching_up() const { return feed.behind() >= static_cast<int64_t>(kEpochRowsMax); }

bool Job::State::has_changes() const {
  return std::ranges::any_of(tables, [](const Table* table) { return table->changes() > 0; });
}

Task<Result<void>> Job::State::store(std::vector<StoredPosition> positions, runtime::StopToken stop) {
  stored_positions = std::move(positions);
  stored_at = now();
  if (options.dir.empty()) {
    for (Table* table : tables) table->take_changes([](std::string_view, std::optional<std::string_view>) {});
    parts.durable(frontier.epoch);
    co_return Result<void>();
  }
  EpochHead head{.epoch = frontier.epoch,
                 .now = frontier.now,
                 .watermark = frontier.watermark,
                 .positions = stored_positions,
                 .stopped = {}};
  for (size_t part = 0; part < parts.size(); ++part) {
    if (parts.stopped(part)) head.stopped.push_back({part, *parts.stopped(part)});
  }
  for (const PartitionClocks& of_source : clocks) head.source_watermarks.push_back(of_source.watermark());
  log.prepare(std::move(head));
  if (options.inputs != nullptr) WEIR_CO_CHECK(co_await options.inputs->wait_until_durable(&env, stop));
  for (;;) {
    const Result<void> written = co_await log.write();
    if (written) break;
    if (!passes(written.error())) co_return written;
    if (!disk_trouble) env.log.warning("the job in {} waits: {}", options.dir, written.error().describe());
    disk_trouble = written.error().within("waiting for room to store what was read");
    const Result<void> slept = co_await sleep_until(env.executor, now() + kRetryDisk, stop);
    if (!slept) co_return Result<void>();  // the records will be read again
  }
  disk_trouble.reset();
  sync_is_urgent = sync_is_urgent || parts.has_outbox() || durability->wanted() > log.durable_epoch();
  sync_news.notify_all();
  co_return Result<void>();
}

Task<void> Job::State::keep_synced(State* self) {
  MonoTime synced_at = self->now();
  for (;;) {
    const bool is_behind = self->log.durable_epoch() < self->log.written_epoch();
    const MonoTime due = is_behind ? synced_at + self->options.sync_interval : kFarFuture;
    if (!is_behind && self->is_ending) co_return;
    if (!self->is_ending && !(is_behind && self->sync_is_urgent) && self->now() < due) {
      (void)co_await self->sync_news.wait(self->env.executor, Deadline::at(due));
      continue;
    }
    self->sync_is_urgent = false;
    const Result<void> synced = co_await self->log.sync();
    synced_at = self->now();
    if (!synced && (self->is_ending || !passes(synced.error()))) {
      self->sync_failure = synced.error();
      self->interrupt();
      co_return;
    }
    self->durability->advance(self->log.durable_epoch());
    self->interrupt();  // parts wait to hear of it
  }
}

void Job::State::tell_durable() {
  const uint64_t epoch = options.planted_send_before_sync ? log.written_epoch() : log.durable_epoch();
  if (epoch <= durable_told) return;
  durable_told = epoch;
  parts.durable(epoch);
}

void Job::State::tell_of_bad_records() {
  uint64_t bad = 0;
  const std::string* last = nullptr;
  for (const SourceRows& source : rows) {
    bad += source.counts().bad_records;
    if (!source.counts().last_bad_record.empty()) last = &source.counts().last_bad_record;
  }
  if (bad == bad_records_told || (bad_records_told > 0 && now() < bad_records_told_at + kTellBadRecordsEvery)) return;
  env.log.warning("{} records were left out that cannot be read as rows, the last of them {}", bad - bad_records_told, *last);
  bad_records_told = bad;
  bad_records_told_at = now();
}

}  // namespace weir::streams
