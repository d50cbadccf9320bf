#include "weir/connect/cdc/capture.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/is_among.h"
#include "weir/connect/cdc/catalog.h"
#include "weir/connect/cdc/completeness.h"
#include "weir/connect/cdc/publication.h"
#include "weir/connect/cdc/relations.h"
#include "weir/connect/cdc/table_reader.h"

namespace weir::connect::cdc {
namespace {

constexpr Duration kCatalogRefreshInterval = 10s;
constexpr Duration kCatalogRetryInterval = 1s;
constexpr Duration kStorageCheckInterval = 500ms;
// The stream waits too, so only one attempt of kLongLockWaitPeriod waits for kPublicationLockWaitMax.
constexpr Duration kPublicationLockWait = 50ms;
constexpr size_t kLongLockWaitPeriod = 10;
constexpr Duration kCommitVisibilityWait = 200ms;
constexpr Duration kStatusIntervalMax = 5s;
// A batch waits this long for further messages. The server sends each in a packet of its own, so the pause also saves reads.
constexpr Duration kBatchPause = 2ms;
constexpr Duration kBatchTimeMax = 20ms;
constexpr size_t kSmallReadBytes = 32 << 10;
constexpr Duration kBlockedRetryInterval = 50ms;
constexpr Duration kBlockedWarningTime = 3s;
constexpr Duration kNoticeTime = 60min;
constexpr size_t kIncompleteRowsMax = 256;  // per batch; their size is unknown until they are read
constexpr size_t kFirstChunkRows = 64;

Position with_first_snapshots(Position position, const std::vector<size_t>& empty_tables) {
  for (const size_t table : empty_tables) {
    if (position.tables[table].generation == 0) position.tables[table].is_first_snapshot = true;
  }
  return position;
}

std::string stop_warning(const CapturedTable& table) {
  return table.stop ? fmt::format("table {} has stopped: {}", table.name.text(), table.stop->message()) : "";
}

}  // namespace

Capture::Capture(runtime::Environment& env, const Settings& settings, const std::vector<ListedTable>& listed,
                 postgres::Connection& connection, SourceStart start, Position position, std::vector<TableHistory> histories)
    : env_(env),
      settings_(settings),
      listed_(listed),
      connection_(connection),
      start_(std::move(start)),
      decoder_(with_first_snapshots(std::move(position), start_.empty_tables)),
      histories_(std::move(histories)) {
  WEIR_ASSERT(listed_.size() == start_.tables.size() && listed_.size() == histories_.size(), listed_.size());
}

void Capture::add_notice(std::string text) {
  env_.log.warning("source \"{}\": {}", settings_.source, text);
  notice_ = std::move(text);
  notice_until_ = now() + kNoticeTime;
}

void Capture::hasten_refresh() { next_refresh_ = std::min(next_refresh_, refreshed_at_ + kCatalogRetryInterval); }

Task<Result<std::vector<CapturedTable>>> Capture::read_published_tables() {
  WEIR_CO_TRY(const ServerState server, co_await read_server_state(&connection_, &settings_));
  // Opening the source again replaces the slot too.
  if (!server.has_publication)
    co_return fail(ErrorCode::kUnavailable, fmt::format("publication {} was dropped", settings_.publication));
  if (decoder_.position().lsn >= server_lsn_) behind_since_ = now();
  server_lsn_ = server.current_lsn;
  decoder_.set_restart_lsn(server.restart_lsn);
  WEIR_CO_TRY(std::vector<CapturedTable> tables, co_await read_tables(&connection_, &settings_, &listed_, &decoder_.position()));
  WEIR_CO_TRY(std::vector<std::string> changes, co_await publication_changes(&connection_, &settings_, &tables));
  table_warnings_.clear();
  if (server.owns_publication && !changes.empty()) {
    WEIR_CO_CHECK(co_await start_.fence->confirm());
    const Duration wait = publication_failures_ % kLongLockWaitPeriod == 1 ? kPublicationLockWaitMax : kPublicationLockWait;
    WEIR_CO_TRY(table_warnings_, co_await change_publication(&connection_, std::move(changes), wait));
    WEIR_CO_TRY(tables, co_await read_tables(&connection_, &settings_, &listed_, &decoder_.position()));
  }
  publication_failures_ = table_warnings_.empty() ? 0 : publication_failures_ + 1;
  for (size_t i = 0; i < tables.size(); ++i) check_table(i, server, tables[i]);
  co_return tables;
}

void Capture::check_table(size_t index, const ServerState& server, CapturedTable& table) {
  if (decoder_.has_too_many_rows(index)) oversized_tables_.insert(index);
  if (oversized_tables_.contains(index)) table.skip_unless(too_many_keyless_rows(table));
  table.skip_unless(check_published(settings_, server, table));
  if (!table.stop) {
    const Result<std::vector<std::string>> warnings = compare_with_relation(settings_, table, start_.tables[index]);
    if (warnings) {
      table_warnings_.insert(table_warnings_.end(), warnings->begin(), warnings->end());
      return;
    }
    // The topic continues if its keys do not depend on the relation.
    table.stop = warnings.error();
    const TableProgress& progress = decoder_.position().tables[index];
    table.is_skipped = table.is_keyless || progress.generation == 0 || progress.key_format.empty();
  }
  const std::string& warning = table_warnings_.emplace_back(stop_warning(table));
  if (!decoder_.tables().empty() && stop_warning(decoder_.tables()[index]) == warning) return;
  env_.log.warning("source \"{}\": {}", settings_.source, warning);
  new_stops_.push_back(warning);
}

Task<Result<void>> Capture::refresh_tables() {
  WEIR_CO_TRY(std::vector<CapturedTable> tables, co_await read_published_tables());
  WEIR_CO_TRY(const auto selected, co_await select_tables(&connection_, &settings_, &start_.tables));
  if (std::string warning = new_matches_warning(settings_, selected, listed_); !warning.empty())
    table_warnings_.push_back(std::move(warning));
  std::vector<size_t> extended;
  for (size_t i = 0; i < tables.size(); ++i) {
    std::vector<int64_t> added = added_partitions(tables[i], decoder_.position().tables[i]);
    if (added.empty()) continue;
    WEIR_CO_TRY(const bool are_empty, co_await are_relations_empty(&connection_, std::move(added)));
    if (are_empty) extended.push_back(i);
  }
  refreshed_at_ = now();
  next_refresh_ = now() + kCatalogRefreshInterval;
  if (publication_failures_ > 0 || std::ranges::any_of(tables, &CapturedTable::is_skipped)) hasten_refresh();
  decoder_.set_time(env_.clock.wall_ms());
  decoder_.set_tables(std::move(tables), extended);
  all_columns_.clear();
  for (size_t i = 0; i < start_.tables.size(); ++i) {
    all_columns_.push_back(complete_columns(decoder_.tables()[i], start_.tables[i], {}));
    for (const size_t field : histories_[i].observe_types(decoder_.tables()[i])) decoder_.outdate_column(i, field);
    plan_snapshot(i);
  }
  update_histories();
  co_return Result<void>();
}

void Capture::update_histories() {
  const Position& position = decoder_.position();
  for (size_t i = 0; i < histories_.size(); ++i)
    histories_[i].observe_progress(decoder_.tables()[i], position.tables[i], position.valid_from_us);
  for (const IncompleteRow& row : decoder_.incomplete_rows()) histories_[row.table].observe_reread(row);
}

void Capture::plan_snapshot(size_t index) {
  const CapturedTable& table = decoder_.tables()[index];
  const TableProgress& progress = decoder_.position().tables[index];
  if (table.stop || (progress.generation != 0 && progress.fingerprint == table.fingerprint)) return;
  // A snapshot in progress cannot continue, because the rows that it has written may be outdated.
  const bool is_required = progress.generation == 0 || progress.is_snapshotting || progress.lacks_rows || table.is_keyless;
  if (!is_required && !settings_.snapshots_on_schema_change) return table_warnings_.push_back(outdated_warning(index));
  if (progress.generation != 0)
    env_.log.info("source \"{}\" reads table {} again, because its rows may be outdated", settings_.source, table.name.text());
  decoder_.begin_snapshot(index);
}

// The stream can deliver a transaction before the catalog shows what it has done. That costs a needless snapshot, but with a
// column list it could let a renamed column through.
Task<Result<void>> Capture::refresh_for_message(runtime::StopToken stop) {
  const bool must_wait = std::ranges::any_of(decoder_.tables(), &CapturedTable::has_column_list);
  const MonoTime until = now() + kCommitVisibilityWait;
  while (!decoder_.received_xids().empty() && (must_wait || now() < until)) {
    WEIR_CO_TRY(const StorageVersion version, co_await read_storage_version(&connection_, &decoder_.tables()));
    storage_version_ = version.text;
    if (version.visibility.sees(decoder_.received_xids().back())) break;
    WEIR_CO_CHECK(co_await runtime::sleep_until(env_.executor, now() + kBlockedRetryInterval, stop));
  }
  WEIR_CO_CHECK(co_await refresh_tables());
  co_return co_await prepare_keyless_tables(std::move(stop));
}

Task<Result<void>> Capture::prepare_keyless_tables(runtime::StopToken stop) {
  if (!decoder_.has_server_cursor() && std::exchange(may_have_cursor_, false))
    WEIR_CO_CHECK(co_await connection_.query("CLOSE ALL"));
  for (size_t table = 0; table < listed_.size(); ++table) {
    if (!decoder_.lacks_row_counts(table)) continue;
    // The scan would miss the records of this batch, if the table has stopped and continued within it.
    if (decoder_.has_records_of(table)) {
      decoder_.begin_snapshot(table);
      continue;
    }
    RowCounts counts(decoder_.position().tables[table].generation);
    WEIR_CO_CHECK(co_await start_.committed->scan(table, &counts, stop));
    decoder_.set_row_counts(table, std::move(counts));
  }
  co_return Result<void>();
}

std::string Capture::outdated_warning(size_t table) const {
  const std::string remedy = decoder_.position().tables[table].is_being_read()
                                 ? "the source is reading it again"
                                 : fmt::format("run ALTER SOURCE {} SNAPSHOT {}", settings_.source, start_.tables[table].name);
  return fmt::format("the definition of table {} has changed, so its rows may be outdated; {}", listed_[table].name.text(),
                     remedy);
}

Task<Result<bool>> Capture::may_cut() {
  if (!decoder_.is_at_boundary()) co_return false;
  std::vector<uint32_t>& received = decoder_.received_xids();
  // A migration that makes a published table reject updates sends no message.
  if (received.empty() && now() < next_storage_check_) co_return true;
  next_storage_check_ = now() + kStorageCheckInterval;
  WEIR_CO_TRY(const StorageVersion version, co_await read_storage_version(&connection_, &decoder_.tables()));
  if (std::exchange(storage_version_, version.text) != version.text) WEIR_CO_CHECK(co_await refresh_tables());
  // The stream can deliver a transaction before the catalog shows what it has done.
  std::erase_if(received, [&](uint32_t xid) { return version.visibility.sees(xid) || !is_among(version.writers, xid); });
  co_return received.empty();
}

std::vector<TableCompleteness> Capture::completeness() const {
  std::vector<TableCompleteness> tables;
  tables.reserve(all_columns_.size());
  for (size_t i = 0; i < all_columns_.size(); ++i) {
    const TableProgress& progress = decoder_.position().tables[i];
    TableCompleteness& table = tables.emplace_back();
    table.warning = stop_warning(decoder_.tables()[i]);
    const bool has_outdated_rows = progress.has_outdated_rows || !progress.new_partitions.empty();
    if (decoder_.tables()[i].stop || progress.lacks_rows || (has_outdated_rows && settings_.snapshots_on_schema_change)) continue;
    table = {.has_all_rows = true,
             .columns = all_columns_[i],
             .version_warnings = histories_[i].version_warnings(decoder_.tables()[i], start_.tables[i])};
    if (!has_outdated_rows && progress.outdated_columns.empty()) continue;
    if (settings_.snapshots_on_schema_change)
      table.columns = complete_columns(decoder_.tables()[i], start_.tables[i], progress.outdated_columns);
    else
      table.warning = outdated_warning(i);
  }
  return tables;
}

Task<Result<void>> Capture::start_stream(std::unique_ptr<postgres::Connection> connection) {
  // Replication commands do not accept E'' strings, and have no backslash escapes.
  std::string publication;
  for (const char c : postgres::quote_identifier(settings_.publication)) publication.append(c == '\'' ? 2 : 1, c);
  WEIR_CO_CHECK(co_await connection->begin_copy_both(
      fmt::format("START_REPLICATION SLOT \"{}\" LOGICAL {} (proto_version '1', publication_names '{}', messages 'true')",
                  settings_.slot, postgres::lsn_text(decoder_.position().lsn), publication)));
  stream_.emplace(env_, std::move(connection), std::min(kStatusIntervalMax, settings_.timeout / 8));
  stream_->confirm(decoder_.position().lsn);
  co_return Result<void>();
}

Task<Result<SourceBatch>> Capture::next(size_t bytes_max, rpc::Patience patience) {
  decoder_.set_time(env_.clock.wall_ms());
  if (decoder_.is_empty()) {
    if (now() >= next_refresh_) WEIR_CO_CHECK(co_await refresh_tables());
    if (const std::optional<size_t> table = decoder_.cleanup_table())
      WEIR_CO_CHECK(co_await delete_stale_rows(*table, bytes_max, patience.stop));
    else
      WEIR_CO_CHECK(co_await read_stream(bytes_max, patience.deadline, patience.stop));
  }
  while (!decoder_.incomplete_rows().empty()) {
    WEIR_CO_TRY(const bool is_complete, co_await read_missing_values(&connection_, &decoder_));
    if (is_complete) break;
    hasten_refresh();
    if (now() >= next_refresh_) WEIR_CO_CHECK(co_await refresh_tables());
    is_caught_up_ = false;
    if (!stream_blocked_since_) stream_blocked_since_ = now();
    if (now() >= patience.deadline.when && !is_position_urgent_) co_return SourceBatch();
    WEIR_CO_CHECK(co_await runtime::sleep_until(env_.executor, now() + kBlockedRetryInterval, patience.stop));
  }
  stream_blocked_since_.reset();
  WEIR_CO_TRY(const bool is_cut, co_await may_cut());
  WEIR_ASSERT(!is_cut || decoder_.is_at_boundary());
  is_cut_overdue_ = !is_cut;
  update_histories();
  SourceBatch batch = decoder_.take_batch();
  if (is_cut) batch.cut = completeness();
  batch.position = returned_position_ = position_text(decoder_.position(), histories_);
  // acknowledge() confirms this LSN, so no record before it may remain here.
  WEIR_ASSERT(decoder_.is_empty() && decoder_.position().lsn >= returned_lsn_, decoder_.position().lsn, returned_lsn_);
  returned_lsn_ = decoder_.position().lsn;
  is_position_urgent_ = false;
  co_return batch;
}

Task<Result<void>> Capture::read_stream(size_t bytes_max, Deadline deadline, runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await prepare_keyless_tables(stop));
  std::optional<MonoTime> batch_ends;
  bool ends_at_commit = false;
  if (is_cut_overdue_ && decoder_.is_at_boundary()) deadline = Deadline::at(now() + kBlockedRetryInterval);
  for (;;) {
    if (is_snapshot_step_wanted() && now() >= next_snapshot_step_) WEIR_CO_CHECK(co_await snapshot_step(bytes_max));
    const size_t bytes_before = decoder_.bytes();
    WEIR_CO_TRY(const Drained drained, drain(bytes_max, ends_at_commit));
    if (drained == Drained::kBatchComplete) break;
    if (drained == Drained::kCatalogChanged) {
      WEIR_CO_CHECK(co_await refresh_for_message(stop));
      continue;
    }
    is_caught_up_ = !decoder_.is_in_transaction();
    if (now() >= deadline.when || is_position_urgent_) break;
    MonoTime until = is_snapshot_step_wanted() ? std::min(deadline.when, next_snapshot_step_) : deadline.when;
    if (!decoder_.is_empty()) {
      const size_t added = decoder_.bytes() - bytes_before;
      if (!batch_ends) batch_ends = now() + kBatchTimeMax;
      // A batch ends between transactions if possible, so that consumers see whole transactions.
      ends_at_commit = added == 0 || now() >= *batch_ends;
      if (ends_at_commit && !decoder_.is_in_transaction()) break;
      if (!ends_at_commit) {
        if (added < kSmallReadBytes) (void)co_await runtime::sleep_until(env_.executor, now() + kBatchPause);
        until = now() + kBatchPause;
      }
    }
    co_await stream_->wait(Deadline::at(until));
  }
  co_return Result<void>();
}

Result<Capture::Drained> Capture::drain(size_t bytes_max, bool ends_at_commit) {
  decoder_.set_time(env_.clock.wall_ms());
  for (;;) {
    WEIR_TRY(const std::optional<postgres::WalMessage> message, stream_->take());
    if (!message) return Drained::kNoMessage;
    if (message->is_keepalive) {
      decoder_.on_keepalive(message->lsn);
      continue;
    }
    WEIR_TRY(const ChangeDecoder::Outcome outcome, decoder_.on_message(message->lsn, message->data));
    if (outcome == ChangeDecoder::Outcome::kReadCatalog) return Drained::kCatalogChanged;
    if (outcome == ChangeDecoder::Outcome::kEndBatchAtCommit) is_cut_overdue_ = true;
    const bool is_between_transactions = !decoder_.is_in_transaction();
    const size_t share = is_between_transactions ? 2 : 1;
    const bool is_full = decoder_.bytes() >= bytes_max / share || decoder_.incomplete_rows().size() >= kIncompleteRowsMax / share;
    if (is_full) is_caught_up_ = false;
    if (is_full || outcome == ChangeDecoder::Outcome::kEndBatch ||
        ((ends_at_commit || is_cut_overdue_) && is_between_transactions))
      return Drained::kBatchComplete;
  }
}

bool Capture::is_snapshot_step_wanted() {
  return decoder_.is_empty() && decoder_.snapshot_table() && !decoder_.merge().has_chunk();
}

Task<Result<void>> Capture::snapshot_step(size_t bytes_max) {
  update_histories();  // the snapshot may end within this batch
  SnapshotMerge& merge = decoder_.merge();
  if (!merge.has_horizon()) {
    WEIR_CO_TRY(const postgres::QueryResult xid, co_await connection_.query("SELECT pg_current_xact_id()"));
    merge.set_horizon(static_cast<uint64_t>(integer_of(xid.text(0, 0))));
  }
  const size_t table = *decoder_.snapshot_table();
  const bool is_keyless = decoder_.tables()[table].is_keyless;
  if (!merge.may_read_chunk() || (is_keyless && !decoder_.has_server_cursor())) {
    WEIR_CO_TRY(const postgres::QueryResult snapshot, co_await connection_.query("SELECT pg_current_snapshot()"));
    const std::optional<Visibility> visibility = Visibility::parse(snapshot.text(0, 0));
    if (!visibility) co_return postgres::protocol_violation();
    merge.observe(*visibility);
  }
  std::optional<Chunk> chunk;
  if (merge.may_read_chunk()) {
    // Chunks start small and grow, because the size of a row is unknown.
    if (std::exchange(chunk_table_, table) != table || chunk_rows_ == 0) chunk_rows_ = kFirstChunkRows;
    chunk_rows_ = std::min(chunk_rows_, static_cast<size_t>(settings_.chunk_rows_max));
    ChunkRequest request{.table = table, .marker = env_.random.uuid().text(), .rows_max = chunk_rows_, .bytes_max = bytes_max};
    WEIR_CO_TRY(chunk, co_await read_chunk(&connection_, &decoder_, std::move(request)));
    may_have_cursor_ = may_have_cursor_ || is_keyless;
    if (chunk && !merge.may_read_chunk()) co_return postgres::protocol_violation();  // the xmin of the server went back
    if (chunk && is_keyless && integer_of(chunk->last_key.front()) > kKeylessRowsMax) {
      oversized_tables_.insert(table);
      chunk.reset();
    }
    if (!chunk) hasten_refresh();
  }
  if (!chunk) {
    if (!snapshot_blocked_since_) snapshot_blocked_since_ = now();
    next_snapshot_step_ = now() + std::clamp<Duration>((now() - *snapshot_blocked_since_) / 4, kBlockedRetryInterval, 1s);
    co_return Result<void>();
  }
  size_t bytes = 0;
  for (const Chunk::Row& row : chunk->rows) bytes += row.bytes();
  chunk_rows_ = std::max<size_t>(1, std::min(chunk_rows_ * 8, chunk->rows.size() * (bytes_max / 8 * 7) / (bytes + 1)));
  snapshot_blocked_since_.reset();
  merge.set_chunk(std::move(*chunk));
  co_return Result<void>();
}

Task<Result<void>> Capture::delete_stale_rows(size_t table, size_t bytes_max, runtime::StopToken stop) {
  const int64_t generation = decoder_.position().tables[table].generation;
  if (!stale_keys_ || stale_keys_table_ != table || stale_keys_->generation() != generation) stale_keys_.emplace(generation);
  stale_keys_table_ = table;
  is_caught_up_ = false;
  while (decoder_.bytes() < bytes_max) {
    if (const std::optional<std::string> key = stale_keys_->take()) {
      decoder_.delete_stale_row(table, *key);
    } else if (stale_keys_->begin_scan()) {
      WEIR_CO_CHECK(co_await start_.committed->scan(table, &*stale_keys_, stop));
    } else {
      stale_keys_.reset();
      decoder_.end_cleanup(table);
      break;
    }
  }
  co_return Result<void>();
}

void Capture::acknowledge(std::string_view position) {
  if (position == returned_position_) stream_->confirm(returned_lsn_);
}

void Capture::request_snapshot(size_t table) {
  decoder_.set_time(env_.clock.wall_ms());
  oversized_tables_.erase(table);
  decoder_.begin_snapshot(table);
  is_position_urgent_ = true;
  next_refresh_ = now();
}

void Capture::update_status(Status& status) {
  if (returned_position_.empty()) return;  // the source is starting until its first position is stored
  const std::optional<size_t> table = decoder_.snapshot_table();
  status.state = table || decoder_.cleanup_table() ? State::kSnapshotting : State::kRunning;
  status.lag_bytes = static_cast<int64_t>(server_lsn_ - std::min(server_lsn_, decoder_.position().lsn));
  if (is_caught_up_)
    status.lag_ms = status.lag_bytes == 0 ? 0 : (now() - behind_since_) / 1ms;
  else
    status.lag_ms = decoder_.last_commit_ms() == 0 ? -1 : std::max<int64_t>(0, env_.clock.wall_ms() - decoder_.last_commit_ms());
  status.warnings = table_warnings_;
  status.has_stopped_tables =
      std::ranges::any_of(decoder_.tables(), [](const CapturedTable& one) { return one.stop.has_value(); });
  for (std::string& stop : std::exchange(new_stops_, {})) {
    ++status.errors;
    status.last_error = std::move(stop);
    status.last_error_ms = env_.clock.wall_ms();
  }
  if (now() < notice_until_) status.warnings.push_back(notice_);
  if (stream_blocked_since_ && now() - *stream_blocked_since_ > kBlockedWarningTime) {
    status.warnings.emplace_back(
        "all changes wait until a large value can be read from its table, which is locked or has a commit that waits for a "
        "synchronous standby; see pg_stat_activity");
  }
  if (table && snapshot_blocked_since_ && now() - *snapshot_blocked_since_ > kBlockedWarningTime) {
    status.warnings.push_back(
        fmt::format("the snapshot of table {} waits for a table lock or for earlier transactions to end; see pg_stat_activity",
                    listed_[*table].name.text()));
  }
}

Task<void> Capture::close() {
  if (stream_) co_await stream_->close();
}

}  // namespace weir::connect::cdc
