#include "weir/connect/cdc/mysql/mysql_capture.h"

#include <utility>

namespace weir::connect::cdc {

// A commit becomes visible soon after it is logged, unless it waits for a semisynchronous replica.
constexpr int kVisibilityAttempts = 5;
constexpr Duration kVisibilityPause = 2ms;

MysqlCapture::MysqlCapture(runtime::Environment& env, MysqlSession& session, SourceStart start, BinlogPosition position,
                           std::vector<TableHistory> histories)
    : Capture(env, session.settings, session.listed, std::move(start), decoder_, std::move(histories)),
      session_(session),
      decoder_(session.settings, session.server, session.listed, std::move(position)),
      receiver_(env.executor, session.binlog->link()) {}

Task<Result<void>> MysqlCapture::refresh_tables() {
  mysql::Connection* const connection = session_.connection.get();
  const bool is_first = shown_.empty();
  shown_.resize(listed_.size());
  // The log announces DDL, unless its session has disabled logging. For that case, one further table is read each time.
  std::set<size_t> due = std::exchange(decoder_.altered_tables(), {});
  due.insert(refreshes_++ % listed_.size());
  std::vector<MysqlTable> tables;
  table_warnings_.clear();
  for (size_t i = 0; i < listed_.size(); ++i) {
    if (is_first || due.contains(i) || decoder_.tables()[i].stop) {
      Result<Result<std::vector<mysql::Rows>>> shown = co_await show_table(connection, &session_.settings, listed_[i].name);
      if (shown)
        shown_[i] = std::move(*shown);
      else if (!is_first && connection->server_error() == mysql::ServerError::kLockWaitTimeout)
        decoder_.altered_tables().insert(i);
      else
        co_return fail(shown.error());
    }
    tables.push_back(mysql_table_of(shown_[i], session_.settings, session_.server, listed_[i], &decoder_.progress().tables[i]));
    check_table(i, tables.back().captured);
  }
  std::vector<postgres::TableName> selected;
  if (!session_.settings.table_patterns.empty()) {
    WEIR_CO_TRY(selected, co_await select_mysql_tables(connection, &session_.settings));
  }
  WEIR_CO_TRY(const BinlogState state, co_await read_binlog_state(connection, &session_.settings, &listed_));
  // After a switchover, the former primary may no longer receive changes.
  if (state.is_read_only && !session_.settings.address.further_hosts.empty())
    co_return fail(ErrorCode::kUnavailable, "the server has become read-only");
  if (is_first || decoder_.coordinate() >= known_end_) behind_since_ = now();
  known_end_ = state.end;
  decoder_.set_time(env_.clock.wall_ms());
  decoder_.set_tables(std::move(tables));
  observe_tables(selected);
  if (!decoder_.altered_tables().empty()) hasten_refresh();
  co_return Result<void>();
}

Result<std::optional<ChangeRecorder::Outcome>> MysqlCapture::decode_message() {
  Result<ChangeRecorder::Outcome> outcome;
  if (decoder_.has_step()) {
    outcome = decoder_.take_step();
  } else {
    WEIR_TRY(const std::optional<ByteView> event, session_.binlog->take_event());
    if (!event && receiver_.failure()) return fail(*receiver_.failure());
    if (!event) return std::nullopt;
    outcome = decoder_.on_event(*event);
  }
  if (!decoder_.notice().empty()) add_notice(std::exchange(decoder_.notice(), {}));
  return outcome;
}

Task<Result<std::optional<Chunk>>> MysqlCapture::try_chunk(ChunkRequest request) {
  // Earlier events could have other columns than the chunk, and would make the snapshot begin again.
  if (decoder_.is_in_transaction() || decoder_.coordinate() < known_end_) co_return std::nullopt;
  if (decoder_.altered_tables().contains(request.table)) co_return std::nullopt;  // its definition may be outdated
  mysql::Connection* const connection = session_.connection.get();
  for (int attempt = 1;; ++attempt) {
    WEIR_CO_TRY(const bool is_visible, co_await are_visible(connection, &decoder_.received(), decoder_.coordinate()));
    if (is_visible) break;
    if (attempt == kVisibilityAttempts) co_return std::nullopt;
    (void)co_await runtime::sleep_until(env_.executor, now() + kVisibilityPause * attempt);
  }
  const Visibility visibility = decoder_.begin_chunk();
  const size_t table = request.table;
  WEIR_CO_TRY(std::optional<MysqlChunk> read,
              co_await read_mysql_chunk(connection, &decoder_.table(table), decoder_.progress().tables[table].cursor, request));
  if (read && !read->fits_relation) decoder_.note_unfit_values(table);
  if (!read || !read->fits_relation) {
    decoder_.altered_tables().insert(table);
    hasten_refresh();
    co_return std::nullopt;
  }
  decoder_.set_chunk_end(read->end);
  read->chunk.visibility = visibility;
  co_return std::move(read->chunk);
}

// The sizes of the files in between are not known.
int64_t MysqlCapture::lag_bytes() const {
  const mysql::Coordinate at = decoder_.coordinate();
  return at >= known_end_ ? 0 : at.file == known_end_.file ? static_cast<int64_t>(known_end_.offset - at.offset) : -1;
}

}  // namespace weir::connect::cdc
