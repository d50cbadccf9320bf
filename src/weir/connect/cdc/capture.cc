#include "weir/connect/cdc/capture.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/connect/cdc/completeness.h"
#include "weir/connect/cdc/relations.h"
#include "weir/runtime/wait_queue.h"

namespace weir::connect::cdc {
namespace {

constexpr Duration kCatalogRefreshInterval = 10s;
constexpr Duration kCatalogRetryInterval = 1s;
// A batch waits this long for further messages. The server sends each in a packet of its own, so the pause also saves reads.
constexpr Duration kBatchPause = 2ms;
constexpr Duration kBatchTimeMax = 20ms;
constexpr size_t kSmallReadBytes = 32 << 10;
constexpr Duration kNoticeTime = 60min;
constexpr size_t kDeferredRowsMax = 256;  // per batch; their size is unknown until they are read
constexpr size_t kFirstChunkRows = 64;

std::string stop_warning(const CapturedTable& table) {
  return table.stop ? fmt::format("table {} has stopped: {}", table.name.text(), table.stop->message()) : "";
}

}  // namespace

Capture::Capture(runtime::Environment& env, const CaptureSettings& settings, const std::vector<ListedTable>& listed,
                 SourceStart start, ChangeRecorder& recorder, std::vector<TableHistory> histories)
    : env_(env),
      listed_(listed),
      start_(std::move(start)),
      histories_(std::move(histories)),
      options_(settings),
      recorder_(recorder) {
  WEIR_ASSERT(listed_.size() == start_.tables.size() && listed_.size() == histories_.size(), listed_.size());
}

void Capture::add_notice(std::string text) {
  if (text != notice_ || now() >= notice_until_) env_.log.warning("source \"{}\": {}", options_.source, text);
  notice_ = std::move(text);
  notice_until_ = now() + kNoticeTime;
}

void Capture::hasten_refresh() { next_refresh_ = std::min(next_refresh_, refreshed_at_ + kCatalogRetryInterval); }

void Capture::check_table(size_t index, CapturedTable& table) {
  if (!table.stop) {
    const Result<std::vector<std::string>> warnings = compare_with_relation(options_, table, start_.tables[index]);
    if (warnings) {
      table_warnings_.insert(table_warnings_.end(), warnings->begin(), warnings->end());
      return;
    }
    // The topic continues if its keys do not depend on the relation.
    table.stop = warnings.error();
    const TableProgress& progress = recorder_.progress().tables[index];
    table.is_skipped = table.is_keyless || progress.generation == 0 || progress.key_format.empty();
  }
  const std::string& warning = table_warnings_.emplace_back(stop_warning(table));
  if (!recorder_.tables().empty() && stop_warning(recorder_.tables()[index]) == warning) return;
  env_.log.warning("source \"{}\": {}", options_.source, warning);
  new_stops_.push_back(warning);
}

void Capture::observe_tables(const std::vector<postgres::TableName>& selected) {
  if (std::string warning = new_matches_warning(options_, selected, listed_); !warning.empty())
    table_warnings_.push_back(std::move(warning));
  refreshed_at_ = now();
  next_refresh_ = now() + kCatalogRefreshInterval;
  if (std::ranges::any_of(recorder_.tables(), &CapturedTable::is_skipped)) hasten_refresh();
  recorder_.set_time(env_.clock.wall_ms());
  all_columns_.clear();
  for (size_t i = 0; i < start_.tables.size(); ++i) {
    all_columns_.push_back(complete_columns(recorder_.tables()[i], start_.tables[i], {}));
    for (const size_t field : histories_[i].observe_types(recorder_.tables()[i])) recorder_.outdate_column(i, field);
    plan_snapshot(i);
  }
  update_histories();
}

void Capture::update_histories() {
  const CapturePosition& position = recorder_.progress();
  for (size_t i = 0; i < histories_.size(); ++i)
    histories_[i].observe_progress(recorder_.tables()[i], position.tables[i], position.valid_from_us);
}

void Capture::plan_snapshot(size_t index) {
  const CapturedTable& table = recorder_.tables()[index];
  const TableProgress& progress = recorder_.progress().tables[index];
  if (table.stop || (progress.generation != 0 && progress.fingerprint == table.fingerprint)) return;
  // A snapshot in progress cannot continue, because the rows that it has written may be outdated.
  const bool is_required = progress.generation == 0 || progress.is_snapshotting || progress.lacks_rows || table.is_keyless;
  if (!is_required && !options_.snapshots_on_schema_change) return table_warnings_.push_back(outdated_warning(index));
  if (progress.generation != 0)
    env_.log.info("source \"{}\" reads table {} again, because its rows may be outdated", options_.source, table.name.text());
  recorder_.begin_snapshot(index);
}

std::string Capture::outdated_warning(size_t table) const {
  const std::string remedy = recorder_.progress().tables[table].is_being_read()
                                 ? "the source is reading it again"
                                 : fmt::format("run ALTER SOURCE {} SNAPSHOT {}", options_.source, start_.tables[table].name);
  return fmt::format("the definition of table {} has changed, so its rows may be outdated; {}", listed_[table].name.text(),
                     remedy);
}

std::vector<TableCompleteness> Capture::completeness() const {
  std::vector<TableCompleteness> tables;
  tables.reserve(all_columns_.size());
  for (size_t i = 0; i < all_columns_.size(); ++i) {
    const TableProgress& progress = recorder_.progress().tables[i];
    TableCompleteness& table = tables.emplace_back();
    table.warning = stop_warning(recorder_.tables()[i]);
    const bool has_outdated_rows = progress.has_outdated_rows || !progress.new_partitions.empty();
    if (recorder_.tables()[i].stop || progress.lacks_rows || (has_outdated_rows && options_.snapshots_on_schema_change)) continue;
    table = {.has_all_rows = true,
             .columns = all_columns_[i],
             .version_warnings = histories_[i].version_warnings(recorder_.tables()[i], start_.tables[i])};
    if (!has_outdated_rows && progress.outdated_columns.empty()) continue;
    if (options_.snapshots_on_schema_change)
      table.columns = complete_columns(recorder_.tables()[i], start_.tables[i], progress.outdated_columns);
    else
      table.warning = outdated_warning(i);
  }
  return tables;
}

Task<Result<SourceBatch>> Capture::next(size_t bytes_max, rpc::Patience patience) {
  recorder_.set_time(env_.clock.wall_ms());
  if (recorder_.is_empty()) {
    if (now() >= next_refresh_) WEIR_CO_CHECK(co_await refresh_tables());
    if (const std::optional<size_t> table = recorder_.cleanup_table())
      WEIR_CO_CHECK(co_await delete_stale_rows(*table, bytes_max, patience.stop));
    else
      WEIR_CO_CHECK(co_await read_stream(bytes_max, patience.deadline, patience.stop));
  }
  WEIR_CO_TRY(const bool is_complete, co_await read_deferred_rows(patience));
  if (!is_complete) co_return SourceBatch();
  bool is_cut = recorder_.is_at_boundary();
  if (is_cut) {
    WEIR_CO_TRY(is_cut, co_await may_cut());
  }
  WEIR_ASSERT(!is_cut || recorder_.is_at_boundary());
  is_cut_overdue_ = !is_cut;
  update_histories();
  SourceBatch batch = recorder_.take_batch();
  if (is_cut) batch.cut = completeness();
  batch.position = returned_position_ = with_table_histories(take_position(), recorder_.progress(), histories_);
  is_position_urgent_ = false;
  co_return batch;
}

Task<Result<void>> Capture::read_stream(size_t bytes_max, Deadline deadline, runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await prepare_tables(stop));
  std::optional<MonoTime> batch_ends;
  bool ends_at_commit = false;
  if (is_cut_overdue_ && recorder_.is_at_boundary()) deadline = Deadline::at(now() + kBlockedRetryInterval);
  for (;;) {
    if (is_snapshot_step_wanted() && now() >= next_snapshot_step_) WEIR_CO_CHECK(co_await snapshot_step(bytes_max));
    const size_t bytes_before = recorder_.bytes();
    WEIR_CO_TRY(const Drained drained, drain(bytes_max, ends_at_commit));
    if (drained == Drained::kBatchComplete) break;
    if (drained == Drained::kCatalogChanged) {
      WEIR_CO_CHECK(co_await refresh_for_message(stop));
      continue;
    }
    is_caught_up_ = !recorder_.is_in_transaction();
    if (now() >= deadline.when || is_position_urgent_) break;
    MonoTime until = is_snapshot_step_wanted() ? std::min(deadline.when, next_snapshot_step_) : deadline.when;
    if (!recorder_.is_empty()) {
      const size_t added = recorder_.bytes() - bytes_before;
      if (!batch_ends) batch_ends = now() + kBatchTimeMax;
      // A batch ends between transactions if possible, so that consumers see whole transactions.
      ends_at_commit = added == 0 || now() >= *batch_ends;
      if (ends_at_commit && !recorder_.is_in_transaction()) break;
      if (!ends_at_commit) {
        if (added < kSmallReadBytes) (void)co_await runtime::sleep_until(env_.executor, now() + kBatchPause);
        until = now() + kBatchPause;
      }
    }
    co_await wait_for_message(Deadline::at(until));
  }
  co_return Result<void>();
}

Result<Capture::Drained> Capture::drain(size_t bytes_max, bool ends_at_commit) {
  recorder_.set_time(env_.clock.wall_ms());
  for (;;) {
    WEIR_TRY(const std::optional<ChangeRecorder::Outcome> outcome, decode_message());
    if (!outcome) return Drained::kNoMessage;
    if (outcome == ChangeRecorder::Outcome::kReadCatalog) return Drained::kCatalogChanged;
    if (outcome == ChangeRecorder::Outcome::kEndBatchAtCommit) is_cut_overdue_ = true;
    const bool is_between_transactions = !recorder_.is_in_transaction();
    const size_t share = is_between_transactions ? 2 : 1;
    const bool is_full = recorder_.bytes() >= bytes_max / share || recorder_.deferred_rows() >= kDeferredRowsMax / share;
    if (is_full) is_caught_up_ = false;
    if (is_full || outcome == ChangeRecorder::Outcome::kEndBatch ||
        ((ends_at_commit || is_cut_overdue_) && is_between_transactions))
      return Drained::kBatchComplete;
  }
}

bool Capture::is_snapshot_step_wanted() {
  return recorder_.is_empty() && recorder_.snapshot_table() && !recorder_.merge().has_chunk();
}

Task<Result<void>> Capture::snapshot_step(size_t bytes_max) {
  update_histories();  // the snapshot may end within this batch
  const size_t table = *recorder_.snapshot_table();
  // Chunks start small and grow, because the size of a row is unknown.
  if (std::exchange(chunk_table_, table) != table || chunk_rows_ == 0) chunk_rows_ = kFirstChunkRows;
  chunk_rows_ = std::min(chunk_rows_, static_cast<size_t>(options_.chunk_rows_max));
  WEIR_CO_TRY(std::optional<Chunk> chunk, co_await try_chunk({.table = table, .rows_max = chunk_rows_, .bytes_max = bytes_max}));
  if (!chunk) {
    if (!snapshot_blocked_since_) snapshot_blocked_since_ = now();
    next_snapshot_step_ = now() + std::clamp<Duration>((now() - *snapshot_blocked_since_) / 4, kBlockedRetryInterval, 1s);
    co_return Result<void>();
  }
  size_t bytes = 0;
  for (const Chunk::Row& row : chunk->rows) bytes += row.bytes();
  chunk_rows_ = std::max<size_t>(1, std::min(chunk_rows_ * 8, chunk->rows.size() * (bytes_max / 8 * 7) / (bytes + 1)));
  snapshot_blocked_since_.reset();
  recorder_.merge().set_chunk(std::move(*chunk));
  co_return Result<void>();
}

Task<Result<void>> Capture::delete_stale_rows(size_t table, size_t bytes_max, runtime::StopToken stop) {
  const int64_t generation = recorder_.progress().tables[table].generation;
  if (!stale_keys_ || stale_keys_table_ != table || stale_keys_->generation() != generation) stale_keys_.emplace(generation);
  stale_keys_table_ = table;
  is_caught_up_ = false;
  while (recorder_.bytes() < bytes_max) {
    if (const std::optional<std::string> key = stale_keys_->take()) {
      recorder_.delete_stale_row(table, *key);
    } else if (stale_keys_->begin_scan()) {
      WEIR_CO_CHECK(co_await start_.committed->scan(table, &*stale_keys_, stop));
    } else {
      stale_keys_.reset();
      recorder_.end_cleanup(table);
      break;
    }
  }
  co_return Result<void>();
}

void Capture::request_snapshot(size_t table) {
  recorder_.set_time(env_.clock.wall_ms());
  recorder_.begin_snapshot(table);
  is_position_urgent_ = true;
  next_refresh_ = now();
}

void Capture::update_status(Status& status) {
  if (returned_position_.empty()) return;  // the source is starting until its first position is stored
  const std::optional<size_t> table = recorder_.snapshot_table();
  status.state = table || recorder_.cleanup_table() ? State::kSnapshotting : State::kRunning;
  status.lag_bytes = lag_bytes();
  if (is_caught_up_)
    status.lag_ms = status.lag_bytes == 0 ? 0 : (now() - behind_since_) / 1ms;
  else
    status.lag_ms =
        recorder_.last_commit_ms() == 0 ? -1 : std::max<int64_t>(0, env_.clock.wall_ms() - recorder_.last_commit_ms());
  status.warnings = table_warnings_;
  status.has_stopped_tables =
      std::ranges::any_of(recorder_.tables(), [](const CapturedTable& one) { return one.stop.has_value(); });
  for (std::string& stop : std::exchange(new_stops_, {})) {
    ++status.errors;
    status.last_error = std::move(stop);
    status.last_error_ms = env_.clock.wall_ms();
  }
  if (now() < notice_until_) status.warnings.push_back(notice_);
  if (table && snapshot_blocked_since_ && now() - *snapshot_blocked_since_ > kBlockedWarningTime) {
    status.warnings.push_back(
        fmt::format("the snapshot of table {} waits for a table lock or for earlier transactions to end; see {}",
                    listed_[*table].name.text(), activity_view()));
  }
}

}  // namespace weir::connect::cdc
