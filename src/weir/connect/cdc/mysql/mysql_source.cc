// The source connector "mysql": change data capture from the binary log. docs/internals/mysql.md describes the design.
#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/connect/cdc/mysql/mysql_capture.h"
#include "weir/connect/cdc/relations.h"
#include "weir/connect/cdc/start_plan.h"
#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {
namespace {

// The source creates nothing in the database, so it needs no fence, and has nothing to monitor or to drop.
class MysqlSource final : public SourceConnector {
 public:
  MysqlSource(Context& context, MysqlSettings settings) : context_(context), session_{.settings = std::move(settings)} {}

  void set_declared_tables(const std::vector<SourceTable>& tables) override { declared_ = tables; }

  Task<Result<std::vector<SourceTable>>> describe(std::string position, rpc::Patience patience) override {
    MysqlSettings& settings = session_.settings;
    settings.limit_timeout(patience.deadline.when - context_.env().executor.now(), settings.address);
    WEIR_CO_TRY(const auto selected, co_await inspect(position, patience.stop));
    WEIR_CO_TRY(session_.listed, name_relations(settings, selected, declared_));
    WEIR_CO_CHECK(co_await check_log(patience.stop));
    std::vector<CapturedTable> tables;
    for (const ListedTable& table : session_.listed) {
      WEIR_CO_TRY(const auto shown, co_await show_table(session_.connection.get(), &settings, table.name));
      const auto stored = std::ranges::find(stored_.tables, table.name.quoted(), &TableProgress::name);
      TableProgress* const progress = stored == stored_.tables.end() ? nullptr : &*stored;
      tables.push_back(mysql_table_of(shown, settings, session_.server, table, progress).captured);
      if (progress == nullptr || new_unlisted_column(settings, table, tables.back()) == nullptr) continue;
      WEIR_CO_TRY(const bool is_replaced, co_await is_replaced_ahead(table.name, patience));
      progress->may_be_replaced = progress->may_be_replaced || is_replaced;
      tables.back() = mysql_table_of(shown, settings, session_.server, table, progress).captured;
    }
    WEIR_CO_CHECK(co_await start_binlog(log_.position, patience.stop));
    co_return relations_of(settings, session_.listed, tables);
  }

  Task<Result<void>> open(SourceStart start, rpc::Patience patience) override {
    declared_ = start.tables;
    const bool is_new = start.position.empty();
    WEIR_CO_TRY(auto selected, co_await inspect(start.position, patience.stop));
    session_.listed = tables_of_relations(session_.settings, std::move(selected), stored_, declared_);
    const Result<void> checked = co_await check_log(patience.stop);
    // Once the settings are corrected, or the server has reused the GTIDs, nothing else would show that changes were missed.
    if (!checked && checked.error().sql_state() == SqlState::kObjectNotInPrerequisiteState && !is_new && !stored_.has_gap &&
        !(has_other_history_ && stored_.last)) {
      WEIR_CO_TRY(const std::vector<TableHistory> histories, parse_table_histories(start.position, stored_));
      stored_.has_gap = true;
      gap_position_ = with_table_histories(position_text(stored_), stored_, histories);
      failure_ = checked.error();
      co_return Result<void>();
    }
    if (!checked) co_return checked;
    RecoveryPlan plan;
    review_recoveries(context_.recoveries(), session_.settings.source, stored_, plan);
    const std::string loss = is_new ? "" : reason_for_snapshot(plan);
    const bool continues = !is_new && loss.empty();
    if (plan.is_first_run && (is_new ? plan.has_tables : !continues)) rereads_after_ = plan.recovery;
    BinlogPosition position = continues ? stored_ : BinlogPosition{{}, log_.position};
    position.recovery = plan.recovery;
    position.tables = progress_of_tables(session_.listed, stored_, start, !continues);
    // The server has lost it, but readers have not seen it either.
    const bool is_partial_lost = position.partial && !log_.history.contains(*position.partial);
    WEIR_CO_TRY(std::vector<TableHistory> histories, parse_table_histories(start.position, position));
    WEIR_CO_CHECK(co_await start_binlog(position.start(), patience.stop));
    capture_.emplace(context_.env(), session_, std::move(start), std::move(position), std::move(histories));
    if (!loss.empty()) capture_->add_notice(loss + "; the source takes a new snapshot of all tables");
    WEIR_CO_CHECK(co_await capture_->refresh_tables());
    if (is_partial_lost) capture_->abandon_partial_transaction();
    co_return Result<void>();
  }

  Uuid rereads_after() const override { return rereads_after_; }
  Task<Result<SourceBatch>> next(size_t bytes_max, rpc::Patience patience) override {
    if (capture_) co_return co_await capture_->next(bytes_max, std::move(patience));
    if (gap_position_.empty()) co_return fail(*failure_);
    SourceBatch batch;
    batch.position = std::exchange(gap_position_, {});
    co_return batch;
  }
  void acknowledge(std::string_view) override {}
  void request_snapshot(size_t table) override {
    if (capture_) capture_->request_snapshot(table);
  }
  void update_status(Status& status) override {
    if (capture_) capture_->update_status(status);
  }
  Task<Result<void>> drop(rpc::Patience) override { co_return Result<void>(); }

  Task<void> close() override {
    if (capture_) co_await capture_->close();
    if (session_.connection) co_await session_.connection->terminate();
  }

 private:
  // Connects, and returns the tables that the options select.
  Task<Result<std::vector<postgres::TableName>>> inspect(std::string position, runtime::StopToken stop) {
    WEIR_CO_TRY(stored_, parse_binlog_position(position));
    WEIR_CO_TRY(session_.connection, co_await connect_to_mysql(&context_, &session_.settings, session_.settings.address, stop));
    WEIR_CO_TRY(session_.server, co_await read_mysql_server(session_.connection.get()));
    co_return co_await select_mysql_tables(session_.connection.get(), &session_.settings);
  }

  Task<Result<void>> check_log(runtime::StopToken stop) {
    WEIR_CO_TRY(log_, co_await read_binlog_state(session_.connection.get(), &session_.settings, &session_.listed));
    WEIR_CO_TRY(purged_, co_await read_purged_gtids(session_.connection.get()));
    has_other_history_ = !log_.history.includes(stored_.gtids);
    // MariaDB's replicas do not keep the times.
    if (const auto& last = stored_.last;
        last && !has_other_history_ && last->before.covers(purged_) &&
        (session_.server.flavor == mysql::Flavor::kMysql || last->gtid.origin.server == log_.server_id)) {
      WEIR_CO_CHECK(co_await start_binlog(last->before, std::move(stop)));
      has_other_history_ = true;
      const auto compare = [&](const mysql::Event& event) {
        if (event.kind() != mysql::EventKind::kGtid) return true;
        const Result<mysql::TransactionStart> start = mysql::parse_gtid(event);
        if (!start || start->gtid != last->gtid) return true;
        has_other_history_ = start->commit_us != last->commit_us;
        return false;
      };
      WEIR_CO_CHECK(co_await scan_binlog(session_.binlog.get(), log_.end, compare));
    }
    if (!has_other_history_ || session_.settings.snapshots_on_database_change) co_return Result<void>();
    // A replica may only be behind.
    const std::string message = fmt::format(
        "the server lacks transactions that the source has read, because it is behind, or was restored, failed over or replaced; "
        "the source is at {} and the server at {}; to read all tables again, set on_database_change = 'snapshot'",
        stored_.gtids.text(), log_.position.text());
    co_return log_.is_read_only ? fail(ErrorCode::kUnavailable, message) : fail(SqlState::kObjectNotInPrerequisiteState, message);
  }

  // Whether the part of the log that the source has not read may replace the table.
  Task<Result<bool>> is_replaced_ahead(postgres::TableName table, rpc::Patience patience) {
    if (has_other_history_ || !stored_.gtids.covers(purged_)) co_return true;
    WEIR_CO_CHECK(co_await start_binlog(stored_.gtids, patience.stop));
    bool is_replaced = false;
    const auto has_time = [&] { return context_.env().executor.now() < patience.deadline.when; };
    const auto search = [&](const mysql::Event& event) {
      Bytes scratch;
      const auto query =
          event.kind() == mysql::EventKind::kQuery ? mysql::parse_query(event, scratch).value_or(mysql::Query()) : mysql::Query();
      const mysql::Statement statement = mysql::analyze_statement(query.text, query.database);
      for (const mysql::TableChange& change : statement.changes)
        is_replaced |= statement.kind == mysql::Statement::Kind::kOther && change.kind == mysql::TableChange::Kind::kRows &&
                       session_.server.affects(change, table);
      return !is_replaced && has_time();
    };
    WEIR_CO_TRY(const BinlogState now,
                co_await read_binlog_state(session_.connection.get(), &session_.settings, &session_.listed));
    WEIR_CO_CHECK(co_await scan_binlog(session_.binlog.get(), now.end, search));
    if (!has_time())
      co_return fail(ErrorCode::kUnavailable, "the source must catch up before it can add columns to " + table.text());
    co_return is_replaced;
  }

  // Returns why the source cannot continue from its position, or "".
  std::string reason_for_snapshot(const RecoveryPlan& plan) const {
    if (has_other_history_) return "the database was restored, failed over or replaced";
    if (stored_.has_gap) return "the binary log may lack changes from the time when the source had failed";
    if (plan.unclean)
      return fmt::format("the {} may have left the tables at another point than the source", name_of(*plan.unclean));
    return stored_.start().covers(purged_) ? "" : "the server has purged a binary log that the source had not read";
  }

  Task<Result<void>> start_binlog(mysql::GtidSet known, runtime::StopToken stop) {
    database::Address address = session_.settings.address;
    address.at = session_.connection->server();
    address.further_hosts.clear();
    WEIR_CO_TRY(session_.binlog, co_await connect_to_mysql(&context_, &session_.settings, std::move(address), std::move(stop)));
    // Coordinates are valid only on one server, and a proxy can choose another for each connection.
    const std::string identity = "SELECT @@server_id, @@hostname, @@port";
    WEIR_CO_TRY(const std::vector<mysql::Rows> first, co_await session_.connection->query({identity}));
    WEIR_CO_TRY(const std::vector<mysql::Rows> second, co_await session_.binlog->query({identity}));
    if (first[0].rows != second[0].rows)
      co_return fail(ErrorCode::kUnavailable, "two connections have reached different servers; use the address of one server");
    // A random ID does not end the stream of a replica or of another source.
    uint32_t server_id = 0;
    context_.env().random.fill(std::as_writable_bytes(std::span(&server_id, 1)));
    const Result<void> started = co_await session_.binlog->start_binlog(std::move(known), server_id | 1u << 30);
    if (session_.binlog->server_error() == mysql::ServerError::kPrivilegeRequired)
      co_return replication_denied(session_.settings);
    co_return started;
  }

  Context& context_;
  MysqlSession session_;
  BinlogPosition stored_;
  BinlogState log_;  // these three are set by check_log()
  mysql::GtidSet purged_;
  bool has_other_history_ = false;
  std::vector<SourceTable> declared_;
  Uuid rereads_after_;
  std::optional<MysqlCapture> capture_;
  std::string gap_position_;  // without a capture, next() returns this and then fails
  std::optional<Error> failure_;
};

}  // namespace

Result<std::unique_ptr<SourceConnector>> make_mysql_source(Context& context, const SourceIdentity& identity, Options& options) {
  MysqlSettings settings;
  WEIR_TRY(const std::string url, options.required("url"));
  if (const auto parsed = database::parse_url(mysql::kUrlDialect, url, settings.address); !parsed)
    return options.invalid("url", parsed.error().message());
  if (settings.address.database.empty())
    return options.invalid("url", "the database is missing; expected mysql://USER@HOST[:PORT]/DATABASE");
  WEIR_TRY(settings.password, options.secret("password"));
  WEIR_TRY(const std::string on_cascade, options.choice("on_cascade", {"fail", "ignore"}));
  settings.ignores_cascades = on_cascade == "ignore";
  settings.source = identity.name;
  settings.database = settings.address.database;
  settings.folds_names = true;
  WEIR_CHECK(read_capture_settings(options, settings.database, settings));
  // Heartbeats arrive each second.
  settings.timeout = std::max<Duration>(settings.timeout, 3s);
  return std::make_unique<MysqlSource>(context, std::move(settings));
}

}  // namespace weir::connect::cdc
