#include "weir/connect/cdc/postgres/table_reader.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "weir/connect/cdc/postgres/catalog.h"
#include "weir/postgres/replication.h"

namespace weir::connect::cdc {
namespace {

// Passes the rows of one SELECT to read(), and keeps the snapshot of its transaction.
class TableRows : public postgres::ResultHandler {
 public:
  void on_columns(std::vector<postgres::Column>) override { ++result_sets_; }
  void on_row(std::span<const postgres::Cell> row) override {
    if (result_sets_ == 1 && !row.empty()) visibility = Visibility::parse(row[0].value_or(""));
    if (result_sets_ == 1 && row.size() > 1) lsn = postgres::parse_lsn(row[1].value_or("")).value_or(0);
    if (result_sets_ == 1 && row.size() > 2) has_other_layout = row[2] != "t";
    if (result_sets_ != 2) return;
    if (row.size() == columns)
      read(row);
    else
      error = postgres::protocol_violation().error();
  }
  void on_command_complete(std::string_view) override {}
  void on_message(const postgres::ServerMessage& message) override {
    if (message.is_error() && !error) error = postgres::to_error(message);
  }
  virtual void read(std::span<const postgres::Cell> row) = 0;

  size_t columns = 0;
  std::optional<Visibility> visibility;
  uint64_t lsn = 0;               // not before any commit that is visible
  bool has_other_layout = false;  // the names in the query may have stood for other columns
  bool has_old_label = false;     // the query had a label that its enum no longer accepts
  std::optional<Error> error;

 private:
  int result_sets_ = 0;
};

class ChunkRows final : public TableRows {
 public:
  ChunkRows(const RowFormat& format, size_t bytes_max)
      : builder(format, bytes_max), format_(format), tuple_(format.fields.size()) {}
  void read(std::span<const postgres::Cell> cells) override {
    if (!builder.admits_row()) return;
    for (size_t i = 0; i < cells.size(); ++i) tuple_[i] = cells[i] ? Datum{Datum::Kind::kText, *cells[i]} : Datum{};
    builder.add(tuple_);
    for (size_t i = 0; i < format_.key.size(); ++i) builder.chunk.last_key[i] = tuple_[format_.key[i]].text;
  }

  ChunkBuilder builder;

 private:
  const RowFormat& format_;
  Tuple tuple_;
};

// Each row has the key columns, followed by the others and its xmin.
class RowsByKey final : public TableRows {
 public:
  explicit RowsByKey(size_t key_columns) : key_columns_(key_columns) {}
  void read(std::span<const postgres::Cell> cells) override {
    std::vector<std::string> key;
    for (const postgres::Cell& cell : cells.first(key_columns_)) key.emplace_back(cell.value_or(""));
    rows.emplace(std::move(key), postgres::Row(cells.begin(), cells.end()));
  }

  std::map<std::vector<std::string>, postgres::Row> rows;

 private:
  size_t key_columns_;
};

std::string column_list(const RowFormat& format, const std::vector<size_t>& fields, const char* suffix = "") {
  std::string list;
  for (const size_t field : fields)
    list += (list.empty() ? "" : ", ") + postgres::quote_identifier(format.fields[field].column.name) + suffix;
  return list;
}

std::string lookup_key_list(const CapturedTable& table, bool has_old_labels) {
  std::string list;
  for (const size_t field : table.format.key) {
    const bool is_text = has_old_labels && !table.columns[field].type_members.empty();
    list += (list.empty() ? "" : ", ") + column_list(table.format, {field}, is_text ? "::text" : "");
  }
  return list;
}

std::string literal_row(const std::vector<std::string>& values) {
  std::string list;
  for (const std::string& value : values) list += (list.empty() ? "(" : ", ") + postgres::quote_literal(value);
  return list + ")";
}

std::vector<std::string> key_text_of(const IncompleteRow& row) {
  std::vector<std::string> key;
  for (const size_t field : row.format->key) key.push_back(row.values[field].value_or(""));
  return key;
}

// Returns false if the table is locked or no longer matches its definition.
Task<Result<bool>> run_table_query(postgres::Connection* connection, const CapturedTable* table, std::string sql,
                                   TableRows* rows) {
  const Result<void> executed = co_await connection->execute(std::move(sql), rows);
  if (!rows->error) {
    if (!executed) co_return fail(executed.error());
    if (!rows->visibility) co_return postgres::protocol_violation();
    co_return !rows->has_other_layout;
  }
  const std::string_view state = postgres::sqlstate_of(*rows->error);
  const Error error = rows->error->within("cannot read table " + table->name.text());
  // The retry reads the catalog again.
  if (state == "42501") co_return fail(ErrorCode::kUnavailable, error.message());
  rows->has_old_label = state == "22P02" && !table->member_types.empty();
  if (!rows->has_other_layout && !rows->has_old_label && state != "55P03" && state != "42P01" && state != "3F000" &&
      state != "42703")
    co_return fail(error);
  WEIR_CO_CHECK(co_await connection->query("ROLLBACK"));
  co_return false;
}

// The lock precedes the snapshot: a table that is rewritten in between would appear empty.
std::string in_table_transaction(const CapturedTable& table, const std::string& statement) {
  return fmt::format(
      "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; LOCK TABLE {0} IN ACCESS SHARE MODE NOWAIT; "
      "SELECT pg_current_snapshot(), pg_current_wal_insert_lsn(), {1}::regclass::bigint + coalesce(sum(xmin::text::bigint), 0) = "
      "{2} "
      "FROM pg_attribute WHERE attrelid = {1}::regclass AND attnum > 0 AND NOT attisdropped; {3}; COMMIT; ",
      table.target(), postgres::quote_literal(table.name.quoted()), table.layout, statement);
}

std::string select_all_fields(const CapturedTable& table) {
  std::vector<size_t> fields;
  while (fields.size() < table.format.fields.size()) fields.push_back(fields.size());
  return fmt::format("SELECT {} FROM {}", column_list(table.format, fields), table.target());
}

// These two return the statements that read the next chunk, or nullopt if it cannot be read now.
Task<Result<std::optional<std::string>>> keyed_chunk_query(postgres::Connection* connection, const CapturedTable* table,
                                                           const TableProgress* progress, size_t rows_max) {
  std::optional<std::string> condition = "true";
  if (!progress->is_snapshotting) {
    WEIR_CO_TRY(condition, co_await read_partition_condition(connection, progress->new_partitions.front()));
  }
  if (!condition) co_return std::nullopt;
  if (!progress->cursor.empty())
    *condition += fmt::format(" AND ({}) > {}", column_list(table->format, table->format.key), literal_row(progress->cursor));
  // The order must be that of the condition. The type's default order differs if its operators are not in the search path.
  const std::string order = column_list(table->format, table->format.key, " USING <");
  co_return in_table_transaction(
      *table, fmt::format("{} WHERE {} ORDER BY {} LIMIT {}", select_all_fields(*table), *condition, order, rows_max));
}

Task<Result<std::optional<std::string>>> keyless_chunk_query(postgres::Connection* connection, ChangeDecoder* decoder,
                                                             const ChunkRequest* request, int64_t offset) {
  const CapturedTable& table = decoder->tables()[request->table];
  if (!decoder->has_server_cursor()) {
    if (decoder->merge().has_invisible_changes(request->table)) co_return std::nullopt;
    // The server copies the rows at the commit, so the cursor holds no lock and does not delay VACUUM.
    const std::string declare = fmt::format("CLOSE ALL; DECLARE weir_snapshot SCROLL CURSOR WITH HOLD FOR {} LIMIT {}",
                                            select_all_fields(table), kKeylessRowsMax + 1);
    ChunkRows none(table.format, 0);
    WEIR_CO_TRY(const bool is_open, co_await run_table_query(connection, &table, in_table_transaction(table, declare), &none));
    if (!is_open || !decoder->use_server_cursor(request->table, *none.visibility)) co_return std::nullopt;
  }
  co_return fmt::format("SELECT pg_current_snapshot(); MOVE ABSOLUTE {} IN weir_snapshot; FETCH {} FROM weir_snapshot; ", offset,
                        request->rows_max);
}

// The column of `table` that has the values of `field`, unless it has been dropped or has another type now.
std::optional<size_t> current_field(const CapturedTable& table, const RowFormat::Field& field) {
  const std::optional<size_t> found = table.format.find(field.column.name);
  return found && table.format.fields[*found].column.type == field.column.type ? found : std::nullopt;
}

// Returns false if the transaction of a row was not visible: the values could then be older than the change.
bool fill_in(std::vector<IncompleteRow>& incomplete, size_t index, const CapturedTable& table, const std::vector<size_t>& fields,
             const RowsByKey& found) {
  for (IncompleteRow& row : incomplete) {
    if (row.table != index) continue;
    if (!found.visibility->sees(row.origin.xid)) return false;
    const auto current = found.rows.find(key_text_of(row));
    row.exists = current != found.rows.end();
    if (!row.exists) continue;
    row.may_be_newer = current->second.back() != std::to_string(row.origin.xid);
    for (const size_t missing : row.missing) {
      const std::optional<size_t> field = current_field(table, row.format->fields[missing]);
      if (field)
        row.values[missing] =
            current->second[static_cast<size_t>(std::find(fields.begin(), fields.end(), *field) - fields.begin())];
    }
  }
  return true;
}

}  // namespace

Task<Result<std::optional<Chunk>>> read_chunk(postgres::Connection* connection, ChangeDecoder* decoder, ChunkRequest request) {
  WEIR_ASSERT(decoder->merge().may_read_chunk() && !decoder->merge().has_chunk());
  const CapturedTable& table = decoder->tables()[request.table];
  const TableProgress& progress = decoder->position().tables[request.table];
  const int64_t offset = table.is_keyless && !progress.cursor.empty() ? integer_of(progress.cursor.front()) : 0;
  std::optional<std::string> query;
  if (table.is_keyless) {
    WEIR_CO_TRY(query, co_await keyless_chunk_query(connection, decoder, &request, offset));
  } else {
    WEIR_CO_TRY(query, co_await keyed_chunk_query(connection, &table, &progress, request.rows_max));
  }
  if (!query) co_return std::nullopt;
  ChunkRows rows(table.format, request.bytes_max);
  rows.columns = table.format.fields.size();
  // The marker is transactional, because only a commit flushes the WAL at once.
  *query +=
      fmt::format("SELECT pg_logical_emit_message(true, '{}', {}::text)", kMarkerPrefix, postgres::quote_literal(request.marker));
  WEIR_CO_TRY(const bool is_read, co_await run_table_query(connection, &table, std::move(*query), &rows));
  if (!is_read) co_return std::nullopt;
  Chunk chunk = rows.builder.finish(request);
  if (table.is_keyless) chunk.last_key = {std::to_string(offset + std::ssize(chunk.rows))};
  chunk.visibility = *rows.visibility;
  co_return chunk;
}

Task<Result<bool>> read_missing_values(postgres::Connection* connection, ChangeDecoder* decoder) {
  for (size_t index = 0; index < decoder->tables().size(); ++index) {
    const CapturedTable& table = decoder->tables()[index];
    std::vector<size_t> fields = table.format.key;
    std::string keys;
    for (const IncompleteRow& row : decoder->incomplete_rows()) {
      if (row.table != index) continue;
      keys += (keys.empty() ? "" : ", ") + literal_row(key_text_of(row));
      for (const size_t missing : row.missing) {
        const std::optional<size_t> field = current_field(table, row.format->fields[missing]);
        if (field && std::count(fields.begin(), fields.end(), *field) == 0) fields.push_back(*field);
      }
    }
    if (keys.empty()) continue;
    // An earlier change may have a label that has been renamed since. Comparing text cannot use the index, so it is tried last.
    for (const bool has_old_labels : {false, true}) {
      RowsByKey found(table.format.key.size());
      found.columns = fields.size() + 1;
      const std::string select = fmt::format("SELECT {}, xmin FROM {} WHERE ({}) IN ({})", column_list(table.format, fields),
                                             table.target(), lookup_key_list(table, has_old_labels), keys);
      WEIR_CO_TRY(const bool is_read, co_await run_table_query(connection, &table, in_table_transaction(table, select), &found));
      if (found.has_old_label && !has_old_labels) continue;
      if (!is_read || !fill_in(decoder->incomplete_rows(), index, table, fields, found)) co_return false;
      decoder->set_reread_lsn(index, found.lsn);
      break;
    }
  }
  co_return true;
}

}  // namespace weir::connect::cdc
