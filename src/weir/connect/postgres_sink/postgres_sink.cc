// The sink connector for PostgreSQL. Each commit is one transaction, which also updates the sink's row in the table weir_progress
// of the target's schema.
//
// Invariants: the rows of the table are deleted wholesale only by the first commit of a sink, and only if existing_rows =
// 'delete', or if the table was empty when a sink of the same name began to write it and no other sink has written it.
#include <cctype>
#include <cstdlib>
#include <utility>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/sql_state.h"
#include "weir/connect/postgres_server.h"
#include "weir/connect/postgres_sink/change_writer.h"
#include "weir/connect/sink/sink_factory.h"
#include "weir/connect/sink/target_history.h"
#include "weir/postgres/server_error.h"
#include "weir/runtime/wait_queue.h"

namespace weir::connect {
namespace {

using postgres::QueryResult;

constexpr size_t kTargetIdentifierBytesMax = 63;
// How long the server may take for one response: at CREATE SINK, to a statement that writes the table, and to any other.
constexpr Duration kSinkCheckTimeout = 10s;
constexpr Duration kSinkWriteTimeout = 600s;
constexpr Duration kSinkResponseTimeout = 45s;
constexpr Duration kEarlierWriterTimeMax = 30s;
constexpr Duration kEarlierWriterPoll = 100ms;
// The first key of the advisory lock that marks the transactions of a sink: "weir" in ASCII.
constexpr int32_t kSinkWriterLockClass = 0x77656972;

// idle_in_transaction_session_timeout ends the transaction of a suspended or disconnected writer that has no
// successor. A commit that is not durable could be lost after the sink has discarded its rows. With row_security
// off, a policy causes an error instead of hiding rows from a DELETE.
constexpr std::string_view kBeginSinkTransactionSql =
    "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = '20s'; SET LOCAL lock_timeout = '30s';"
    "SET LOCAL TimeZone = 'UTC'; SET LOCAL IntervalStyle = 'postgres'; SET LOCAL extra_float_digits = 3; SET LOCAL jit = off;"
    "SET LOCAL array_nulls = on; SET LOCAL row_security = off; SET CONSTRAINTS ALL IMMEDIATE;"
    "SELECT set_config('synchronous_commit', 'on', true) WHERE current_setting('synchronous_commit') = 'off'";
// Serializes the DDL of all sinks in a database. The key is "weirsink" in ASCII.
constexpr std::string_view kLockSinkDdlSql = "SELECT pg_advisory_xact_lock(8603398603444678251)";
// Whether a source captures the table {0}, a table that it is a partition of, or one of its partitions.
constexpr std::string_view kCapturedTargetSql =
    "SELECT pubname FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid "
    "WHERE obj_description(p.oid, 'pg_publication') LIKE 'Managed by Weir%' AND prrelid IN "
    "(SELECT {0} UNION SELECT pg_partition_ancestors({0}) UNION SELECT relid FROM pg_partition_tree({0}))";

enum class ExistingRows : uint8_t { kDefault, kKeep, kDelete };

// Each of the sentences is preceded by ". ".
std::string as_warning(std::string sentences) {
  sentences.erase(0, 2);
  if (!sentences.empty()) sentences[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(sentences[0])));
  return sentences;
}

class PostgresSink final : public SinkConnector {
 public:
  PostgresSink(Context& context, SinkRows rows, PostgresServer server, postgres::TableName name, ExistingRows existing)
      : context_(context),
        rows_(std::move(rows)),
        server_(std::move(server)),
        existing_(existing),
        writer_key_(crc32c(as_bytes(name.quoted() + rows_.name)) >> 1),
        table_{std::move(name)} {}

  Task<Result<std::string>> check(bool is_new, runtime::StopToken stop) override;
  DefaultEffect default_effect() const override {
    if (existing_ != ExistingRows::kDefault || !has_rows_) return DefaultEffect::kNone;
    if (replaces_rows_) return DefaultEffect::kReplacesRows;
    return rows_.is_append_only ? DefaultEffect::kNone : DefaultEffect::kUpdatesRows;
  }
  std::string_view existing_rows_choice() const override { return "existing_rows = 'keep' or 'delete'"; }
  Task<Result<SinkTarget>> open(bool is_new, runtime::StopToken stop) override;
  Task<Result<void>> begin(SinkCommit commit, runtime::StopToken stop) override;
  Task<Result<std::vector<RejectedRow>>> write(const columnar::Batch* rows, runtime::StopToken stop) override;
  Task<Result<bool>> finish_writes() override { return explained(changes_->finish_writes()); }
  Task<Result<std::vector<RejectedRow>>> skipped_rows(uint64_t first, uint32_t count) override {
    return explained(changes_->skipped_rows(first, count));
  }
  Task<Result<void>> commit(runtime::StopToken stop) override;
  std::string warning() const override {
    return as_warning(lossy_table_warning(table_, rows_, false) + staging_warning(table_, rows_));
  }
  uint64_t suppressed_changes() const override { return changes_->suppressed_changes(); }

 private:
  enum class Purpose : uint8_t { kCheck, kStart, kContinue };

  // Connects, begins a transaction, and prepares the table and reads the progress in it.
  Task<Result<SinkTarget>> prepare(Purpose purpose, runtime::StopToken stop);
  std::string begin_writing_sql() const {
    return fmt::format("{}; SELECT pg_advisory_xact_lock_shared({}, {})", kBeginSinkTransactionSql, kSinkWriterLockClass,
                       writer_key_);
  }
  Task<void> end_earlier_transactions(runtime::StopToken stop);
  Task<Result<void>> describe_table();
  // Runs DDL that may create a primary key, marks that key, and describes the table again.
  Task<Result<void>> change_table(std::string sql, bool creates_key);
  Task<Result<SinkTarget>> read_progress(Purpose purpose);
  // Runs statements without parameters, and explains their error.
  Task<Result<QueryResult>> run(std::string sql) { return explained(connection_->query(std::move(sql))); }
  template <typename T>
  Task<Result<T>> explained(Task<Result<T>> task) {
    Result<T> result = co_await std::move(task);
    if (!result) co_return failure(result.error());
    co_return std::move(result);
  }
  std::unexpected<Error> failure(const Error& error) const;
  // What a new sink does with the rows of the table. Empty if the user has chosen it and nothing is lost or repeated.
  std::string existing_rows_warning(const SinkProgress& progress) const;

  Context& context_;
  const SinkRows rows_;
  const PostgresServer server_;
  const ExistingRows existing_;
  const uint32_t writer_key_;  // the second key of the advisory lock
  TargetTable table_;
  std::unique_ptr<postgres::Connection> connection_;
  // As of open().
  bool has_rows_ = false;
  bool replaces_rows_ = false;
  bool changes_key_ = false;
  // Of the open commit.
  std::optional<ChangeWriter> changes_;
  bool is_replacing_ = false;
  bool records_keys_ = false;
  uint64_t deleted_rows_ = 0;
};

std::unexpected<Error> PostgresSink::failure(const Error& error) const {
  const std::string_view state = postgres::sqlstate_of(error);
  if (state == code_of(SqlState::kInvalidColumnReference) && rows_.key) {
    return fail(
        SqlState::kInvalidColumnReference,
        fmt::format(
            "table {} has no primary key or unique index on the sink's key; {}, or drop the table so that the sink creates it",
            table_.name.text(), missing_index_remedy(table_, rows_)));
  }
  if (state == code_of(SqlState::kCardinalityViolation)) {
    return fail(SqlState::kCardinalityViolation,
                fmt::format("table {} treats two of the sink's keys as equal, for example because it rounds them; give its key "
                            "columns the sink's types",
                            table_.name.text()));
  }
  const Error named = error.within(fmt::format("cannot write to table {}", table_.name.text()));
  const bool is_transient = postgres::is_transient(error) || state == code_of(SqlState::kIdleInTransactionSessionTimeout);
  return is_transient ? fail(ErrorCode::kUnavailable, named.message()) : fail(named);
}

// A writer that is suspended or gone would keep its locks. Only a session that waits for its client is terminated, because any
// other may be committing. If the user may not do that, the statements that follow wait for the locks.
Task<void> PostgresSink::end_earlier_transactions(runtime::StopToken stop) {
  runtime::Executor& executor = context_.env().executor;
  const std::string sql = fmt::format(
      "SELECT CASE WHEN wait_event_type = 'Client' THEN pg_terminate_backend(pid) END FROM pg_locks JOIN pg_stat_activity USING "
      "(pid) WHERE locktype = 'advisory' AND classid = {} AND objid = {} AND objsubid = 2 AND datname = current_database() AND "
      "usename = current_user",
      kSinkWriterLockClass, writer_key_);
  for (const MonoTime end = executor.now() + kEarlierWriterTimeMax; executor.now() < end;) {
    const Result<QueryResult> writers = co_await connection_->query(sql);
    if (!writers || writers->rows.empty()) break;
    const Result<void> slept = co_await runtime::sleep_until(executor, executor.now() + kEarlierWriterPoll, stop);
    if (!slept) break;
  }
}

Task<Result<void>> PostgresSink::describe_table() {
  const Result<std::vector<QueryResult>> results = co_await connection_->pipeline(describe_table_statements(table_.name));
  if (!results) co_return failure(results.error());
  WEIR_CO_TRY(table_, parse_target_table(table_.name, *results));
  co_return Result<void>();
}

Task<Result<void>> PostgresSink::change_table(std::string sql, bool creates_key) {
  WEIR_CO_CHECK(co_await run(std::move(sql)));
  if (creates_key) {
    WEIR_CO_TRY(const QueryResult mark, co_await run(mark_primary_key_query(table_)));
    WEIR_CO_CHECK(co_await run(std::string(mark.text(0, 0))));
  }
  co_return co_await describe_table();
}

Task<Result<SinkTarget>> PostgresSink::read_progress(Purpose purpose) {
  const std::string table = postgres::quote_literal(table_.name.name);
  const std::string sink = postgres::quote_literal(rows_.name);
  const std::string progress = table_.quoted_progress_table();
  const std::string own_row = fmt::format("table_name = {} AND sink = {}", table, sink);
  const std::string relation = table_.regclass();
  const std::string insert = fmt::format(
      "INSERT INTO {} AS p VALUES ({}, {}, '', 0, '', false, {}) ON CONFLICT (table_name, sink) DO UPDATE SET "
      "owns_rows = false, relation = excluded.relation WHERE p.relation <> excluded.relation;",
      progress, table, sink, relation);
  // The lock waits for a commit that an earlier connection may still be making.
  const std::string lock = fmt::format("SELECT FROM {} WHERE {} FOR UPDATE;", progress, own_row);
  std::string sql = purpose == Purpose::kContinue ? lock : insert + lock;
  if (purpose == Purpose::kCheck) sql = fmt::format("EXPLAIN {} EXPLAIN {}", insert, lock);
  sql += fmt::format(
      "SELECT commit_id, commit_number, offsets, owns_rows AND relation = {5} AND NOT EXISTS (SELECT FROM {0} WHERE table_name = "
      "{1} AND sink <> {2}), EXISTS (SELECT FROM {3}), relation <> {5} FROM (SELECT) one LEFT JOIN {0} ON {4}",
      progress, table, sink, table_.scanned_name(), own_row, relation);
  WEIR_CO_TRY(const QueryResult found, co_await run(std::move(sql)));
  if (purpose == Purpose::kContinue && found.text(0, 5) == "t") {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   fmt::format("table {} was replaced by another table. Run ALTER SINK ... REBUILD; or, if the new table has "
                               "all rows, run UPDATE {} SET relation = {} WHERE {}, and then ALTER SINK ... RESUME",
                               table_.name.text(), progress, relation, own_row));
  }
  has_rows_ = found.text(0, 4) == "t";
  // An emptied table is filled again from the beginning.
  SinkTarget target{{.id = std::string(found.text(0, 0)), .offsets = std::string(has_rows_ ? found.text(0, 2) : "")}};
  target.progress.number = parse_prefix(found.text(0, 1), target.progress.number);
  const bool resumes = rows_.can_resume && !target.progress.offsets.empty();
  const bool replaces_own_rows = existing_ == ExistingRows::kDefault && found.text(0, 3) == "t" && !resumes;
  target.replaces_rows = replaces_rows_ = has_rows_ && (existing_ == ExistingRows::kDelete || replaces_own_rows);
  co_return target;
}

Task<Result<SinkTarget>> PostgresSink::prepare(Purpose purpose, runtime::StopToken stop) {
  WEIR_CO_TRY(connection_, co_await connect_to_postgres(&context_, server_, stop));
  connection_->set_timeout(purpose == Purpose::kCheck ? kSinkCheckTimeout : kSinkResponseTimeout);
  if (purpose != Purpose::kCheck) co_await end_earlier_transactions(stop);
  WEIR_CO_CHECK(co_await run(purpose == Purpose::kCheck ? std::string(kBeginSinkTransactionSql) : begin_writing_sql()));
  WEIR_CO_CHECK(co_await describe_table());
  // This can rewrite the table, which takes too long for a check, and for the lock that all sinks share.
  if (purpose == Purpose::kStart && !widen_columns_sql(table_, rows_).empty()) {
    connection_->set_timeout(kSinkWriteTimeout);
    WEIR_CO_CHECK(co_await change_table(widen_columns_sql(table_, rows_), false));
  }
  if (purpose != Purpose::kContinue && !adapt_table_sql(table_, rows_).empty()) {
    WEIR_CO_CHECK(co_await run(std::string(kLockSinkDdlSql)));
    WEIR_CO_CHECK(co_await describe_table());
    WEIR_CO_CHECK(co_await change_table(adapt_table_sql(table_, rows_), !table_.exists && rows_.key));
  }
  if (!table_.exists) {
    co_return fail(SqlState::kUndefinedTable,
                   fmt::format("table {} no longer exists. To write all rows to a new table, run ALTER SINK ... REBUILD",
                               table_.name.text()));
  }
  WEIR_CO_CHECK(check_target_columns(table_, rows_, purpose == Purpose::kCheck));
  WEIR_CO_TRY(SinkTarget target, co_await read_progress(purpose));
  // The key of an earlier sink's table changes with the query, if none of its rows remain.
  const bool is_key_of_sink = !table_.own_key.empty() || (!target.progress.id.empty() && table_.unique_indexes == 0);
  const bool has_other_key = is_key_of_sink && !has_same_key(table_, rows_);
  changes_key_ = has_other_key && purpose != Purpose::kContinue && (replaces_rows_ || !has_rows_);
  if (changes_key_) co_return target;
  if (has_other_key && !table_.own_key.empty()) {
    co_return fail(
        SqlState::kInvalidColumnReference,
        fmt::format("table {} has the key of an earlier query; set existing_rows = 'delete', or drop constraint \"{}\"",
                    table_.name.text(), table_.own_key));
  }
  if (rows_.key) {
    WEIR_CO_TRY(const QueryResult deferrable, co_await run(deferrable_key_query(table_, rows_)));
    if (!deferrable.rows.empty()) {
      co_return fail(
          SqlState::kObjectNotInPrerequisiteState,
          fmt::format("constraint \"{}\" of table {} is deferrable, which ON CONFLICT does not support; replace it with one "
                      "that is NOT DEFERRABLE",
                      deferrable.text(0, 0), table_.name.text()));
    }
  }
  WEIR_CO_CHECK(co_await explained(connection_->pipeline(explain_statements(table_, rows_))));
  co_return target;
}

std::string PostgresSink::existing_rows_warning(const SinkProgress& progress) const {
  const std::string table = table_.name.text();
  if (existing_ == ExistingRows::kDelete)
    return fmt::format("all rows of table {} that the new result lacks will be deleted, because existing_rows = 'delete'", table);
  if (replaces_rows_) {
    return fmt::format(
        "table {} has the rows of an earlier sink of this name. All rows that the new result lacks will be deleted, unless "
        "existing_rows = 'keep' is set",
        table);
  }
  const bool resumes = rows_.can_resume && !progress.offsets.empty();
  const std::string lacks = resumes ? TargetPosition::parse(progress.offsets).warning(*rows_.schema, "postgres") : "";
  if (!lacks.empty()) return fmt::format("it keeps the rows of table {}, and continues after their records; {}", table, lacks);
  if (existing_ == ExistingRows::kKeep) {
    if (resumes || rows_.key || progress.id.empty()) return "";
    return fmt::format("it may repeat the rows that an earlier sink wrote to table {}, because existing_rows = 'keep'", table);
  }
  if (resumes) {
    return fmt::format(
        "it keeps the rows of table {}, and continues after their records. To make the table equal to the result, create the "
        "sink again with existing_rows = 'delete'",
        table);
  }
  return fmt::format(
      "table {} is not empty, and its rows are kept{}. Set existing_rows = 'delete' to make the table equal to the result, or "
      "'keep' to confirm",
      table, rows_.key ? " unless the sink writes their keys" : "");
}

Task<Result<std::string>> PostgresSink::check(bool is_new, runtime::StopToken stop) {
  WEIR_CO_TRY(const SinkTarget target, co_await prepare(Purpose::kCheck, std::move(stop)));
  // A server before version 12 lacks the functions, and no source captures it.
  const Result<QueryResult> captured = co_await run(fmt::format(kCapturedTargetSql, table_.regclass()));
  WEIR_CO_CHECK(co_await run("ROLLBACK"));
  std::string warning = is_new && has_rows_ ? existing_rows_warning(target.progress) : "";
  if (!warning.empty() && !target.progress.id.empty()) warning += outdated_columns_warning(table_, rows_);
  std::string more =
      lossy_table_warning(table_, rows_, is_new) + merged_keys_warning(table_, rows_) + staging_warning(table_, rows_);
  if (captured && !captured->rows.empty()) {
    more += fmt::format(
        ". A source captures table {} through publication \"{}\"; if this sink reads those rows, it loops and overwrites or "
        "deletes them",
        table_.name.text(), captured->text(0, 0));
  }
  co_return warning.empty() ? as_warning(more) : warning + more;
}

Task<Result<SinkTarget>> PostgresSink::open(bool is_new, runtime::StopToken stop) {
  WEIR_CO_TRY(SinkTarget target, co_await prepare(is_new ? Purpose::kStart : Purpose::kContinue, std::move(stop)));
  WEIR_CO_CHECK(co_await run("COMMIT"));
  co_return target;
}

// The connection observes the stop token that open() received.
Task<Result<void>> PostgresSink::begin(SinkCommit commit, runtime::StopToken stop) {
  using postgres::quote_literal;
  connection_->set_timeout(kSinkResponseTimeout);
  is_replacing_ = commit.starts_over && replaces_rows_;
  const std::string owns_rows = commit.starts_over ? fmt::format(", owns_rows = {}", !has_rows_ || replaces_rows_) : "";
  // The SELECT locks the table, so that its name refers to the same one until the commit.
  WEIR_CO_TRY(const QueryResult updated,
              co_await run(fmt::format(
                  "{}; SELECT FROM {} LIMIT 0; UPDATE {} SET commit_id = {}, commit_number = {}, offsets = {}, "
                  "committed_at = now(){} WHERE table_name = {} AND sink = {} AND commit_id = {} AND relation = {} "
                  "RETURNING {}",
                  begin_writing_sql(), table_.name.quoted(), table_.quoted_progress_table(), quote_literal(commit.progress.id),
                  commit.progress.number, quote_literal(commit.progress.offsets), owns_rows, quote_literal(table_.name.name),
                  quote_literal(rows_.name), quote_literal(commit.previous_id), table_.regclass(), table_.version_sql())));
  if (updated.rows.empty()) co_return fail(ErrorCode::kUnavailable, "the sink's row in weir_progress has changed");
  if (updated.text(0, 0) != table_.version) {
    WEIR_CO_CHECK(co_await describe_table());
    WEIR_CO_CHECK(check_target_columns(table_, rows_, false));
  }
  connection_->set_timeout(kSinkWriteTimeout);
  const bool changes_key = commit.starts_over && changes_key_;
  records_keys_ = is_replacing_ && rows_.key && !changes_key;
  if (is_replacing_) {
    WEIR_CO_TRY(const QueryResult begun,
                co_await run(records_keys_ ? create_written_keys_sql(table_, rows_) : "DELETE FROM " + table_.scanned_name()));
    deleted_rows_ = begun.affected_rows();
  }
  if (changes_key) WEIR_CO_CHECK(co_await change_table(change_key_sql(table_, rows_), rows_.key.has_value()));
  changes_.emplace(*connection_, table_, rows_, records_keys_);
  co_return Result<void>();
}

Task<Result<std::vector<RejectedRow>>> PostgresSink::write(const columnar::Batch* rows, runtime::StopToken stop) {
  if (table_.is_own_key_primary && inserts_null_key(rows_, *rows)) {
    const auto version = static_cast<int>(std::strtol(connection_->parameter("server_version").c_str(), nullptr, 10));
    const Result<QueryResult> altered = co_await run(allow_null_keys_sql(table_, rows_, version));
    if (!altered) co_return fail(altered.error().within("a key is NULL, so the primary key must become a unique constraint"));
    table_.is_own_key_primary = false;
  }
  co_return co_await explained(changes_->write(rows));
}

Task<Result<void>> PostgresSink::commit(runtime::StopToken stop) {
  if (records_keys_) {
    std::string sql = delete_unwritten_keys_sql(table_, rows_, changes_->has_staged_rejections());
    WEIR_CO_TRY(const QueryResult deleted, co_await run(std::move(sql)));
    deleted_rows_ = changes_->deleted_rows() + deleted.affected_rows();
  }
  WEIR_CO_CHECK(co_await run("COMMIT"));
  if (is_replacing_) {
    context_.env().log.info("sink \"{}\" has replaced the content of table {}; rows deleted: {}", rows_.name, table_.name.text(),
                            deleted_rows_);
  }
  co_return Result<void>();
}

}  // namespace

Result<std::unique_ptr<SinkConnector>> make_postgres_sink(Context& context, const SinkRows& rows, Options& options) {
  WEIR_TRY(PostgresServer server, read_postgres_server(options));
  WEIR_TRY(const std::string table, options.text("table", postgres::quote_identifier(rows.name)));
  Result<std::vector<postgres::TableName>> names = postgres::parse_table_names(table);
  if (!names) return options.invalid("table", names.error().message());
  if (names->size() != 1) return options.invalid("table", "expected one table name, with or without its schema");
  if (names->front().name == "weir_progress") return options.invalid("table", "sinks store their progress in that table");
  std::vector<std::string_view> identifiers{names->front().schema, names->front().name};
  for (const columnar::Field& field : rows.schema->fields) identifiers.emplace_back(field.name);
  for (const std::string_view name : identifiers) {
    if (name.size() <= kTargetIdentifierBytesMax) continue;
    return fail(SqlState::kNameTooLong, fmt::format("the name \"{}\" is longer than the {} bytes that PostgreSQL allows", name,
                                                    kTargetIdentifierBytesMax));
  }
  const ExistingRows by_default = rows.keeps_deleted_rows ? ExistingRows::kKeep : ExistingRows::kDefault;
  WEIR_TRY(const std::string choice, options.choice("existing_rows", {"keep", "delete"}));
  const ExistingRows chosen = choice == "keep" ? ExistingRows::kKeep : ExistingRows::kDelete;
  return std::make_unique<PostgresSink>(context, rows, std::move(server), std::move(names->front()),
                                        options.has("existing_rows") ? chosen : by_default);
}

}  // namespace weir::connect
