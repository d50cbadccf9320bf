#include "weir/connect/cdc/postgres/postgres_capture.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/connect/cdc/postgres/catalog.h"
#include "weir/connect/cdc/postgres/publication.h"
#include "weir/connect/cdc/postgres/table_reader.h"

namespace weir::connect::cdc {
namespace {

constexpr Duration kStorageCheckInterval = 500ms;
// The stream waits too, so only one attempt of kLongLockWaitPeriod waits for kPublicationLockWaitMax.
constexpr Duration kPublicationLockWait = 50ms;
constexpr size_t kLongLockWaitPeriod = 10;
constexpr Duration kCommitVisibilityWait = 200ms;
constexpr Duration kStatusIntervalMax = 5s;

}  // namespace

Task<Result<std::vector<CapturedTable>>> PostgresCapture::read_published_tables() {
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
  for (size_t i = 0; i < tables.size(); ++i) {
    if (decoder_.has_too_many_rows(i)) oversized_tables_.insert(i);
    if (oversized_tables_.contains(i)) tables[i].skip_unless(too_many_keyless_rows(tables[i]));
    tables[i].skip_unless(check_published(settings_, server, tables[i]));
    check_table(i, tables[i]);
  }
  co_return tables;
}

Task<Result<void>> PostgresCapture::refresh_tables() {
  WEIR_CO_TRY(std::vector<CapturedTable> tables, co_await read_published_tables());
  WEIR_CO_TRY(const auto selected, co_await select_tables(&connection_, &settings_, &start_.tables));
  std::vector<size_t> extended;
  for (size_t i = 0; i < tables.size(); ++i) {
    std::vector<int64_t> added = added_partitions(tables[i], decoder_.position().tables[i]);
    if (added.empty()) continue;
    WEIR_CO_TRY(const bool are_empty, co_await are_relations_empty(&connection_, std::move(added)));
    if (are_empty) extended.push_back(i);
  }
  decoder_.set_time(env_.clock.wall_ms());
  decoder_.set_tables(std::move(tables), extended);
  observe_tables(selected);
  if (publication_failures_ > 0) hasten_refresh();
  co_return Result<void>();
}

// The stream can deliver a transaction before the catalog shows what it has done. That costs a needless snapshot, but with a
// column list it could let a renamed column through.
Task<Result<void>> PostgresCapture::refresh_for_message(runtime::StopToken stop) {
  const bool must_wait = std::ranges::any_of(decoder_.tables(), &CapturedTable::has_column_list);
  const MonoTime until = now() + kCommitVisibilityWait;
  while (!decoder_.received_xids().empty() && (must_wait || now() < until)) {
    WEIR_CO_TRY(const StorageVersion version, co_await read_storage_version(&connection_, &decoder_.tables()));
    storage_version_ = version.text;
    if (version.visibility.sees(decoder_.received_xids().back())) break;
    WEIR_CO_CHECK(co_await runtime::sleep_until(env_.executor, now() + kBlockedRetryInterval, stop));
  }
  WEIR_CO_CHECK(co_await refresh_tables());
  co_return co_await prepare_tables(std::move(stop));
}

Task<Result<void>> PostgresCapture::prepare_tables(runtime::StopToken stop) {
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

Task<Result<bool>> PostgresCapture::may_cut() {
  std::vector<uint32_t>& received = decoder_.received_xids();
  // A migration that makes a published table reject updates sends no message.
  if (received.empty() && now() < next_storage_check_) co_return true;
  next_storage_check_ = now() + kStorageCheckInterval;
  WEIR_CO_TRY(const StorageVersion version, co_await read_storage_version(&connection_, &decoder_.tables()));
  if (std::exchange(storage_version_, version.text) != version.text) WEIR_CO_CHECK(co_await refresh_tables());
  // The stream can deliver a transaction before the catalog shows what it has done.
  std::erase_if(received,
                [&](uint32_t xid) { return version.visibility.sees(xid) || !std::ranges::contains(version.writers, xid); });
  co_return received.empty();
}

Task<Result<void>> PostgresCapture::start_stream(std::unique_ptr<postgres::Connection> connection) {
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

Task<Result<bool>> PostgresCapture::read_deferred_rows(rpc::Patience patience) {
  while (!decoder_.incomplete_rows().empty()) {
    WEIR_CO_TRY(const bool is_complete, co_await read_missing_values(&connection_, &decoder_));
    if (is_complete) break;
    hasten_refresh();
    if (now() >= next_refresh_) WEIR_CO_CHECK(co_await refresh_tables());
    is_caught_up_ = false;
    if (!stream_blocked_since_) stream_blocked_since_ = now();
    if (now() >= patience.deadline.when && !is_position_urgent_) co_return false;
    WEIR_CO_CHECK(co_await runtime::sleep_until(env_.executor, now() + kBlockedRetryInterval, patience.stop));
  }
  stream_blocked_since_.reset();
  for (const IncompleteRow& row : decoder_.incomplete_rows()) {
    if (!row.may_be_newer) continue;
    TableHistory::InexactVersions& reread = histories_[row.table].reread;
    reread.until_us = row.origin.valid_from_us;
    for (const size_t field : row.missing) reread.columns.insert(row.format->fields[field].column.name);
  }
  co_return true;
}

std::string PostgresCapture::take_position() {
  // acknowledge() confirms this LSN, so no record before it may remain here.
  WEIR_ASSERT(decoder_.is_empty() && decoder_.position().lsn >= returned_lsn_, decoder_.position().lsn, returned_lsn_);
  returned_lsn_ = decoder_.position().lsn;
  return position_text(decoder_.position());
}

Result<std::optional<ChangeRecorder::Outcome>> PostgresCapture::decode_message() {
  WEIR_TRY(const std::optional<postgres::WalMessage> message, stream_->take());
  if (!message) return std::nullopt;
  if (!message->is_keepalive) return decoder_.on_message(message->lsn, message->data);
  decoder_.on_keepalive(message->lsn);
  return ChangeRecorder::Outcome::kContinue;
}

Task<Result<std::optional<Chunk>>> PostgresCapture::try_chunk(ChunkRequest request) {
  SnapshotMerge& merge = decoder_.merge();
  if (!merge.has_horizon()) {
    WEIR_CO_TRY(const postgres::QueryResult xid, co_await connection_.query("SELECT pg_current_xact_id()"));
    merge.set_horizon(static_cast<uint64_t>(integer_of(xid.text(0, 0))));
  }
  const size_t table = request.table;
  const bool is_keyless = decoder_.tables()[table].is_keyless;
  if (!merge.may_read_chunk() || (is_keyless && !decoder_.has_server_cursor())) {
    WEIR_CO_TRY(const postgres::QueryResult snapshot, co_await connection_.query("SELECT pg_current_snapshot()"));
    const std::optional<Visibility> visibility = Visibility::parse(snapshot.text(0, 0));
    if (!visibility) co_return postgres::protocol_violation();
    merge.observe(*visibility);
  }
  std::optional<Chunk> chunk;
  if (merge.may_read_chunk()) {
    request.marker = env_.random.uuid().text();
    WEIR_CO_TRY(chunk, co_await read_chunk(&connection_, &decoder_, std::move(request)));
    may_have_cursor_ = may_have_cursor_ || is_keyless;
    if (chunk && !merge.may_read_chunk()) co_return postgres::protocol_violation();  // the xmin of the server went back
    if (chunk && is_keyless && integer_of(chunk->last_key.front()) > kKeylessRowsMax) {
      oversized_tables_.insert(table);
      chunk.reset();
    }
    if (!chunk) hasten_refresh();
  }
  co_return chunk;
}

void PostgresCapture::acknowledge(std::string_view position) {
  if (position == returned_position_) stream_->confirm(returned_lsn_);
}

void PostgresCapture::request_snapshot(size_t table) {
  oversized_tables_.erase(table);
  Capture::request_snapshot(table);
}

void PostgresCapture::update_status(Status& status) {
  Capture::update_status(status);
  if (stream_blocked_since_ && now() - *stream_blocked_since_ > kBlockedWarningTime) {
    status.warnings.emplace_back(
        "all changes wait until a large value can be read from its table, which is locked or has a commit that waits for a "
        "synchronous standby; see pg_stat_activity");
  }
}

Task<void> PostgresCapture::close() {
  if (stream_) co_await stream_->close();
}

}  // namespace weir::connect::cdc
