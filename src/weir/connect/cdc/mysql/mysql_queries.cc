#include "weir/connect/cdc/mysql/mysql_queries.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "weir/base/parse_prefix.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/columnar/binary_text.h"
#include "weir/connect/retry.h"

namespace weir::connect::cdc {
namespace {

using mysql::ColumnType;
using mysql::Rows;
using mysql::ServerError;
using Variables = std::map<std::string, std::string>;

bool is_mariadb(const mysql::Connection& connection) { return connection.flavor() == mysql::Flavor::kMariadb; }

std::string hex_literal(std::string_view bytes) {
  std::string literal = "x'";
  columnar::append_hex_bytes(bytes, literal);
  return literal + "'";
}

std::string binlog_status_statement(const mysql::Connection& connection) {
  return !is_mariadb(connection) && connection.version() >= 80200 ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS";
}

mysql::Coordinate coordinate_of(std::string_view file, std::string_view offset) {
  return mysql::Coordinate::of(file, parse_integer<uint64_t>(offset).value_or(0));
}

Result<mysql::GtidSet> gtids_of(std::string_view text) {
  std::optional<mysql::GtidSet> gtids = mysql::GtidSet::parse(text);
  if (!gtids) return mysql::protocol_violation();
  return std::move(*gtids);
}

// SHOW omits the names that a server lacks, but truncates long values.
std::string variables_statement(std::string_view names) {
  return fmt::format("SHOW GLOBAL VARIABLES WHERE Variable_name IN ({})", names);
}

Variables variables_of(const Rows& shown) {
  Variables variables;
  for (size_t row = 0; row < shown.rows.size(); ++row) variables[ascii_lower(shown.text(row, 0))] = shown.text(row, 1);
  return variables;
}

Result<void> check_binlog_variables(Variables& variables, bool is_mysql) {
  std::string changes;
  const auto require = [&](const std::string& name, std::string_view value) {
    if (variables[name] != value) changes += fmt::format("{}{} = {}", changes.empty() ? "" : ", ", name, value);
  };
  require("log_bin", "ON");
  require("binlog_format", "ROW");
  require("binlog_row_image", "FULL");
  require("binlog_row_metadata", "FULL");
  if (is_mysql) {
    require("gtid_mode", "ON");
    require("enforce_gtid_consistency", "ON");
    require("log_slave_updates", "ON");
    if (!variables["binlog_row_value_options"].empty()) require("binlog_row_value_options", "''");
  }
  if (changes.empty()) return {};
  return fail(SqlState::kObjectNotInPrerequisiteState,
              fmt::format("the server does not log what the source needs; set {} in its configuration, and restart it", changes));
}

// A star in the pattern is kWildcard.
bool matches_pattern(std::string_view pattern, std::string_view name) {
  const size_t star = pattern.find(kWildcard);
  if (star == std::string_view::npos) return equals_ignore_case(pattern, name);
  if (!equals_ignore_case(pattern.substr(0, star), name.substr(0, star))) return false;
  pattern.remove_prefix(star + 1);
  // The leftmost match of each part leaves the most for the next.
  const std::string_view part = pattern.substr(0, pattern.find(kWildcard));
  for (size_t at = star; at + part.size() <= name.size(); ++at) {
    if (part.size() < pattern.size() && equals_ignore_case(part, name.substr(at, part.size())))
      return matches_pattern(pattern, name.substr(at));
  }
  return name.size() >= star + pattern.size() && equals_ignore_case(pattern, name.substr(name.size() - pattern.size()));
}

bool matches_table(const postgres::TableName& pattern, const postgres::TableName& table) {
  return matches_pattern(pattern.schema, table.schema) && matches_pattern(pattern.name, table.name);
}

bool is_number_type(ColumnType type) {
  using enum ColumnType;
  return std::ranges::contains(std::array{kTiny, kShort, kInt24, kLong, kLongLong, kYear, kBit, kDecimal, kFloat, kDouble}, type);
}

bool has_labels(ColumnType type) { return type == ColumnType::kEnum || type == ColumnType::kSet; }

// Arithmetic removes ZEROFILL, and keeps the server from rounding a float for display.
std::string select_expression(const MysqlTable::Field& field) {
  const std::string name = mysql::quote_identifier(field.name);
  if (field.type.alias != MysqlType::Alias::kNone)
    return fmt::format("CAST({} AS BINARY({}))", name, field.type.alias == MysqlType::Alias::kInet4 ? 4 : 16);
  if (field.type.type == ColumnType::kFloat || field.type.type == ColumnType::kDouble) return name + " * 1e0";
  return is_number_type(field.type.type) ? name + " + 0" : name;
}

// The literal compares with its column as the index does. For an enum or a set, `text` is its number.
std::string cursor_literal(const MysqlType& type, std::string text) {
  if (is_number_type(type.type) || has_labels(type.type)) {
    std::erase_if(text, [](char c) { return !std::string_view("0123456789.e+-").contains(c); });
    return text;
  }
  if (type.type != ColumnType::kBlob) return "_latin1 " + hex_literal(text);  // a date or a time
  return (type.charset == nullptr ? "" : "_" + type.charset_name + " ") + hex_literal(text);
}

// Each row has the fields, and then the numbers of the key's enums and sets.
std::string chunk_statement(const MysqlTable& table, const std::vector<std::string>& cursor, size_t rows_max) {
  std::vector<std::string> selected;
  std::vector<std::string> key;
  selected.reserve(table.fields.size());
  for (const MysqlTable::Field& field : table.fields) selected.push_back(select_expression(field));
  for (const size_t field : table.captured.format.key) {
    key.push_back(mysql::quote_identifier(table.fields[field].name));
    if (has_labels(table.fields[field].type.type)) selected.push_back(key.back() + " + 0");
  }
  // The server uses no index for (a, b) > (x, y).
  std::string condition;
  for (size_t i = std::min(cursor.size(), key.size()); i-- > 0;) {
    condition = fmt::format("{} > {}", key[i], cursor[i]) +
                (condition.empty() ? "" : fmt::format(" OR {} = {} AND ({})", key[i], cursor[i], condition));
  }
  return fmt::format("SELECT {} FROM {} WHERE {} ORDER BY {} LIMIT {}", fmt::join(selected, ", "),
                     quoted_for_mysql(table.captured.name), condition.empty() ? "true" : condition, fmt::join(key, ", "),
                     rows_max);
}

class MysqlChunkRows {
 public:
  MysqlChunkRows(const MysqlTable& table, size_t bytes_max)
      : table_(table), builder_(table.captured.format, bytes_max), scratch_(table.fields.size()), tuple_(table.fields.size()) {}

  void add(std::span<const mysql::Cell> cells) {
    if (!builder_.admits_row() || cells.size() < tuple_.size()) return;
    for (size_t i = 0; i < tuple_.size(); ++i) {
      const MysqlType& type = table_.fields[i].type;
      if (cells[i] && (type.type == ColumnType::kFloat || type.type == ColumnType::kDouble))
        tuple_[i] = {Datum::Kind::kText, shortest_float(type.type, *cells[i], scratch_[i])};
      else
        tuple_[i] = cells[i] ? type.convert(*cells[i], scratch_[i]) : Datum{};
    }
    builder_.add(tuple_);
    fits_relation = fits_relation && table_.fits_relation(tuple_);
    size_t next_label = tuple_.size();
    for (size_t i = 0; const size_t field : table_.captured.format.key) {
      const size_t cell = has_labels(table_.fields[field].type.type) ? next_label++ : field;
      builder_.chunk.last_key[i++] = cell < cells.size() ? cells[cell].value_or("") : "";
    }
  }

  Chunk finish(const ChunkRequest& request) {
    for (size_t i = 0; const size_t field : table_.captured.format.key) {
      std::string& value = builder_.chunk.last_key[i++];
      value = cursor_literal(table_.fields[field].type, value);
    }
    return builder_.finish(request);
  }

  bool fits_relation = true;

 private:
  // As read_value() prints it.
  static std::string_view shortest_float(ColumnType type, std::string_view text, std::string& out) {
    const auto number = parse_prefix<double>(text);
    out.resize(32);
    char* const end = out.data() + out.size();
    return {out.data(), type == ColumnType::kFloat ? std::to_chars(out.data(), end, static_cast<float>(number)).ptr
                                                   : std::to_chars(out.data(), end, number).ptr};
  }

  const MysqlTable& table_;
  ChunkBuilder builder_;
  std::vector<std::string> scratch_;
  Tuple tuple_;
};

Task<Result<MysqlConnectionPtr>> connect_to_mysql_host(runtime::Environment* env, database::Address address,
                                                       runtime::StopToken stop) {
  const bool needs_primary = !address.further_hosts.empty();
  WEIR_CO_TRY(MysqlConnectionPtr connection, co_await mysql::Connection::open(env, std::move(address), std::move(stop)));
  if (!needs_primary) co_return connection;
  WEIR_CO_TRY(const std::vector<Rows> state, co_await connection->query({variables_statement("'read_only'")}));
  if (state[0].text(0, 1) == "OFF") co_return connection;
  co_await connection->terminate();
  co_return fail(ErrorCode::kUnavailable, "the server is read-only");
}

}  // namespace

Task<Result<MysqlConnectionPtr>> connect_to_mysql(Context* context, const MysqlSettings* settings, database::Address address,
                                                  runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await context->resolve_login(&address, settings->password));
  std::vector<runtime::Endpoint> hosts = address.further_hosts;
  hosts.insert(hosts.begin(), address.at);
  std::string reasons;
  for (const runtime::Endpoint& host : hosts) {
    address.at = host;
    Result<MysqlConnectionPtr> connection = co_await connect_to_mysql_host(&context->env(), address, stop);
    if (connection) {
      (*connection)->link().set_timeout(settings->timeout);
      co_return connection;
    }
    const Error error = connection.error().within("cannot connect to MySQL at " + host.text());
    if (hosts.size() == 1 || !is_transient(error)) co_return fail(error);
    reasons.append(reasons.empty() ? "" : "; ").append(error.message());
  }
  co_return fail(ErrorCode::kUnavailable, std::move(reasons));
}

Task<Result<MysqlServer>> read_mysql_server(mysql::Connection* connection) {
  if (connection->version() < (is_mariadb(*connection) ? 100500 : 80000))
    co_return fail(SqlState::kFeatureNotSupported, "the source needs MySQL 8.0 or MariaDB 10.5, or a later version");
  // From MariaDB 10.10 on, some collations have an ID for each character set.
  const std::string collations =
      is_mariadb(*connection) && connection->version() >= 101000 ? "collation_character_set_applicability" : "collations";
  WEIR_CO_TRY(const std::vector<Rows> results,
              co_await connection->query({variables_statement("'lower_case_table_names', 'innodb_native_foreign_keys'"),
                                          "SELECT id, character_set_name FROM information_schema." + collations,
                                          "SELECT character_set_name FROM information_schema.character_sets WHERE maxlen = 1 AND "
                                          "character_set_name NOT IN ('ascii', 'binary')"}));
  Variables variables = variables_of(results[0]);
  MysqlServer server{.flavor = connection->flavor(),
                     .ignores_table_case = variables["lower_case_table_names"] != "0",
                     .logs_cascades = variables["innodb_native_foreign_keys"] == "OFF"};
  Charsets& charsets = server.charsets;
  for (size_t row = 0; row < results[1].rows.size(); ++row)
    charsets.name_by_collation[parse_integer<uint64_t>(results[1].text(row, 0)).value_or(0)] = results[1].text(row, 1);
  for (const char* name : {"utf8", "utf8mb3", "utf8mb4", "ascii"}) charsets.by_name[name].kind = Charset::Kind::kUtf8;
  charsets.by_name["binary"].kind = Charset::Kind::kBinary;
  std::string bytes;
  while (bytes.size() < 256) bytes += static_cast<char>(bytes.size());
  std::string conversions = "SELECT 1";
  for (const std::vector<std::string>& name : results[2].rows)
    conversions +=
        fmt::format(", CONVERT(CONVERT({} USING {}) USING utf8mb4)", hex_literal(bytes), mysql::quote_identifier(name[0]));
  WEIR_CO_TRY(const std::vector<Rows> converted, co_await connection->query({conversions}));
  for (size_t i = 0; i < results[2].rows.size(); ++i) {
    const std::string text = converted[0].text(0, i + 1);
    Charset charset{.kind = Charset::Kind::kSingleByte, .extends_ascii = text.starts_with(bytes.substr(0, 128))};
    for (size_t at = 0; at < text.size(); at += charset.characters.back().size())
      charset.characters.push_back(text.substr(at, first_character(std::string_view(text).substr(at)).bytes));
    if (charset.characters.size() == bytes.size()) charsets.by_name[results[2].text(i, 0)] = std::move(charset);
  }
  co_return server;
}

Task<Result<BinlogState>> read_binlog_state(mysql::Connection* connection, const MysqlSettings* settings,
                                            const std::vector<ListedTable>* listed) {
  const bool is_mysql = !is_mariadb(*connection);
  const Result<std::vector<Rows>> results = co_await connection->query(
      {variables_statement("'log_bin', 'binlog_format', 'binlog_row_image', 'binlog_row_metadata', 'binlog_row_value_options', "
                           "'gtid_mode', 'enforce_gtid_consistency', 'log_slave_updates', 'read_only', 'server_id'"),
       is_mysql ? "SELECT @@global.gtid_executed, @@global.gtid_executed, ''"
                : "SELECT @@global.gtid_binlog_pos, @@global.gtid_binlog_state, @@global.gtid_slave_pos",
       binlog_status_statement(*connection)});
  if (!results && connection->server_error() == ServerError::kPrivilegeRequired) co_return replication_denied(*settings);
  if (!results) co_return fail(results.error());
  Variables variables = variables_of((*results)[0]);
  WEIR_CO_CHECK(check_binlog_variables(variables, is_mysql));
  const Rows& status = (*results)[2];
  BinlogState state{.position = {},
                    .history = {},
                    .end = coordinate_of(status.text(0, 0), status.text(0, 1)),
                    .is_read_only = variables["read_only"] != "OFF",
                    .server_id = parse_integer<uint32_t>(variables["server_id"]).value_or(0)};
  WEIR_CO_TRY(state.position, gtids_of((*results)[1].text(0, 0)));
  WEIR_CO_TRY(state.history, gtids_of((*results)[1].text(0, 1)));
  WEIR_CO_TRY(const mysql::GtidSet replicated, gtids_of((*results)[1].text(0, 2)));
  if (variables["log_slave_updates"] != "ON" && !state.position.covers(replicated))
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   "this replica does not log what it replicates; set log_slave_updates = ON");
  for (const ListedTable& table : *listed) {
    const auto lists = [&](size_t column) {
      return ("," + status.text(0, column) + ",").contains("," + table.name.schema + ",");
    };
    if (status.text(0, 2).empty() ? !lists(3) : lists(2)) continue;
    co_return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("the server does not log database {}; change binlog-do-db or binlog-ignore-db", table.name.schema));
  }
  co_return state;
}

std::unexpected<Error> replication_denied(const MysqlSettings& settings) {
  return fail(
      SqlState::kInsufficientPrivilege,
      fmt::format("permission denied for the binary log; run in MySQL: GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO {}",
                  mysql::quote_identifier(settings.address.user)));
}

Task<Result<mysql::GtidSet>> read_purged_gtids(mysql::Connection* connection) {
  std::string statement = "SELECT @@global.gtid_purged";
  if (is_mariadb(*connection)) {
    WEIR_CO_TRY(const std::vector<Rows> files, co_await connection->query({"SHOW BINARY LOGS"}));
    statement = fmt::format("SELECT binlog_gtid_pos({}, 4)", hex_literal(files[0].text(0, 0)));
  }
  WEIR_CO_TRY(const std::vector<Rows> purged, co_await connection->query({statement}));
  co_return gtids_of(purged[0].text(0, 0));
}

Task<Result<void>> scan_binlog(mysql::Connection* binlog, mysql::Coordinate end, FunctionRef<bool(const mysql::Event&)> visit) {
  for (mysql::EventStream stream; stream.coordinate() < end;) {
    WEIR_CO_TRY(const std::optional<ByteView> bytes, binlog->take_event());
    if (!bytes) {
      WEIR_CO_CHECK(co_await binlog->link().receive());
      continue;
    }
    WEIR_CO_TRY(const mysql::Event event, stream.accept(*bytes));
    if (!visit(event)) break;
  }
  co_return Result<void>();
}

Task<Result<bool>> are_visible(mysql::Connection* connection, const mysql::GtidSet* received, mysql::Coordinate at) {
  const std::string statement =
      is_mariadb(*connection) ? "SHOW STATUS LIKE 'binlog_snapshot_%'" : "SELECT @@global.gtid_executed";
  WEIR_CO_TRY(const std::vector<Rows> results, co_await connection->query({statement}));
  if (is_mariadb(*connection)) {
    Variables status = variables_of(results[0]);
    co_return coordinate_of(status["binlog_snapshot_file"], status["binlog_snapshot_position"]) >= at;
  }
  WEIR_CO_TRY(const mysql::GtidSet executed, gtids_of(results[0].text(0, 0)));
  co_return executed.covers(*received);
}

Task<Result<std::vector<postgres::TableName>>> select_mysql_tables(mysql::Connection* connection, CaptureSettings* settings) {
  std::vector<postgres::TableName> existing;
  WEIR_CO_TRY(const std::vector<Rows> schemas, co_await connection->query({"SHOW DATABASES"}));
  for (const std::vector<std::string>& row : schemas[0].rows) {
    const auto has_schema = [&](const postgres::TableName& name) { return matches_pattern(name.schema, row[0]); };
    const bool is_system = std::ranges::contains(std::array{"mysql", "sys", "information_schema", "performance_schema"}, row[0]);
    if (is_system ||
        (std::ranges::none_of(settings->tables, has_schema) && std::ranges::none_of(settings->table_patterns, has_schema)))
      continue;
    WEIR_CO_TRY(const std::vector<Rows> tables,
                co_await connection->query({"SHOW FULL TABLES FROM " + mysql::quote_identifier(row[0])}));
    for (size_t i = 0; i < tables[0].rows.size(); ++i) {
      if (tables[0].text(i, 1) != "VIEW") existing.push_back({row[0], tables[0].text(i, 0)});
    }
  }
  for (postgres::TableName& name : settings->tables) {
    const auto found = std::ranges::find_if(existing, [&](const auto& table) { return matches_table(name, table); });
    if (found != existing.end() && !std::ranges::contains(existing, name) && !std::ranges::contains(settings->tables, *found))
      name = *found;
  }
  std::vector<postgres::TableName> selected = settings->tables;
  for (const postgres::TableName& table : existing) {
    const auto matches = [&](const postgres::TableName& pattern) { return matches_table(pattern, table); };
    if (std::ranges::any_of(settings->table_patterns, matches) && std::ranges::none_of(settings->excluded_tables, matches) &&
        !std::ranges::contains(settings->tables, table))
      selected.push_back(table);
  }
  co_return selected;
}

Task<Result<Result<std::vector<Rows>>>> show_table(mysql::Connection* connection, const MysqlSettings* settings,
                                                   postgres::TableName table) {
  using Shown = Result<std::vector<Rows>>;
  Shown shown = co_await connection->query(definition_statements(table));
  const ServerError error = connection->server_error();
  if (error == ServerError::kUnknownTable || error == ServerError::kUnknownDatabase) {
    shown = fail(SqlState::kUndefinedTable, "it does not exist");
  } else if (error == ServerError::kTableAccessDenied || error == ServerError::kDatabaseAccessDenied) {
    shown = fail(
        SqlState::kInsufficientPrivilege,
        fmt::format("it does not exist, is a view, or permission is denied; for a table, run in MySQL: GRANT SELECT ON {} TO {}",
                    quoted_for_mysql(table), mysql::quote_identifier(settings->address.user)));
  } else if (!shown) {
    co_return fail(shown.error().within("cannot read the definition of table " + table.text()));
  }
  co_return Result<Shown>(std::in_place, std::move(shown));
}

Task<Result<std::optional<MysqlChunk>>> read_mysql_chunk(mysql::Connection* connection, const MysqlTable* table,
                                                         std::vector<std::string> cursor, ChunkRequest request) {
  MysqlChunkRows rows(*table, request.bytes_max);
  std::optional<mysql::Coordinate> end;
  const auto on_row = [&](size_t statement, std::span<const mysql::Cell> cells) {
    if (statement == 0) return rows.add(cells);
    if (cells.size() >= 2) end = coordinate_of(cells[0].value_or(""), cells[1].value_or(""));
  };
  // The stream is not read meanwhile, but MySQL waits at least a second for a lock.
  const std::string no_wait = is_mariadb(*connection) ? "SET STATEMENT lock_wait_timeout = 0 FOR " : "";
  const Result<void> read = co_await connection->execute(
      {no_wait + chunk_statement(*table, cursor, request.rows_max), binlog_status_statement(*connection)}, on_row);
  using enum ServerError;
  if (std::ranges::contains(
          std::array{kLockWaitTimeout, kUnknownTable, kUnknownDatabase, kUnknownColumn, kTableDefinitionChanged},
          connection->server_error()))
    co_return std::nullopt;
  if (!read) co_return fail(read.error().within("cannot read table " + table->captured.name.text()));
  if (!end) co_return mysql::protocol_violation();
  co_return MysqlChunk{rows.finish(request), *end, rows.fits_relation};
}

}  // namespace weir::connect::cdc
