// The source connector "postgres": change data capture by logical replication. docs/internals/postgres.md describes the design.
#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/connect/cdc/postgres/catalog.h"
#include "weir/connect/cdc/postgres/failover.h"
#include "weir/connect/cdc/postgres/postgres_capture.h"
#include "weir/connect/cdc/postgres/publication.h"
#include "weir/connect/cdc/postgres/setup.h"
#include "weir/connect/cdc/postgres/slot_plan.h"
#include "weir/connect/cdc/relations.h"
#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {
namespace {

using ConnectionPtr = std::unique_ptr<postgres::Connection>;

constexpr Duration kLockWaitMax = 30s;

std::string milliseconds_setting(Duration duration) { return std::to_string(duration / 1ms); }

// Overrides the settings of the role and the database that would break the source.
PostgresServer session_for(const Settings& settings, bool is_replication) {
  PostgresServer server = settings.server;
  postgres::use_canonical_text(server.address);
  auto& session = server.address.settings;
  session.insert(session.end(), {{"synchronous_commit", "local"},
                                 {"default_transaction_read_only", "off"},
                                 {"row_security", "off"},
                                 {"jit", "off"},
                                 {"statement_timeout", "0"},
                                 {"idle_session_timeout", "0"},
                                 {"lock_timeout", milliseconds_setting(std::min(kLockWaitMax, settings.timeout / 2))},
                                 {"wal_sender_timeout", milliseconds_setting(settings.timeout / 2)}});
  if (is_replication) session.emplace_back("replication", "database");
  return server;
}

std::string how_to_drop(const Settings& settings) {
  return fmt::format("run in database {}: SELECT pg_drop_replication_slot('{}'); DROP PUBLICATION {};",
                     settings.server.address.database, settings.slot, postgres::quote_identifier(settings.publication));
}

class PostgresSource final : public SourceConnector {
 public:
  PostgresSource(Context& context, Settings settings) : context_(context), settings_(std::move(settings)) {}

  void set_declared_tables(const std::vector<SourceTable>& tables) override { declared_ = tables; }
  Result<void> set_position(std::string_view position) override {
    WEIR_TRY(stored_, parse_position(position));
    if (position.empty()) stored_.trims_padding = settings_.trims_padding;
    plan_ = plan_slot(settings_, stored_, context_.recoveries());
    return {};
  }

  Task<Result<std::vector<SourceTable>>> describe(std::string position, rpc::Patience patience) override {
    settings_.limit_timeout(patience.deadline.when - context_.env().executor.now(), settings_.server.address);
    WEIR_CO_CHECK(co_await inspect(position, patience.stop));
    const bool is_slot_inherited = plan_.is_final && plan_.has_tables && server_.slot_pid == 0;
    if (position.empty() && server_.has_slot && settings_.is_slot_named && !is_slot_inherited) {
      co_return fail(SqlState::kDuplicateObject,
                     fmt::format("replication slot {} already exists; the source creates its own slot, so choose another name",
                                 settings_.slot));
    }
    WEIR_CO_TRY(listed_, name_relations(settings_, selected_, declared_));
    WEIR_CO_TRY(const auto tables, co_await read_tables(connection_.get(), &settings_, &listed_, &stored_));
    WEIR_CO_TRY(std::vector<SourceTable> relations, relations_of(settings_, listed_, tables));
    WEIR_CO_CHECK(check_publication(settings_, server_, listed_, tables));
    co_return relations;
  }

  Task<Result<void>> open(SourceStart start, rpc::Patience patience) override {
    declared_ = start.tables;
    WEIR_CO_CHECK(co_await inspect(start.position, patience.stop));
    listed_ = tables_of_relations(settings_, selected_, stored_, declared_);
    const auto is_listed = [&](const postgres::TableName& name) {
      return std::ranges::count(listed_, name, &ListedTable::name) > 0;
    };
    if (!std::ranges::all_of(settings_.tables, is_listed))
      co_return fail(ErrorCode::kInternal, "the source's tables do not match its options");
    const bool is_new = stored_.lsn == 0;
    const std::string loss = is_new ? "" : reason_for_new_slot();
    const bool needs_slot = is_new || !loss.empty();
    fence_ = start.fence;
    if (plan_.is_first_run && (is_new ? plan_.has_tables : needs_slot)) rereads_after_ = plan_.recovery;
    WEIR_CO_CHECK(co_await fence_->confirm());
    WEIR_CO_CHECK(co_await drop_obsolete_slots());
    if (needs_slot) WEIR_CO_CHECK(co_await drop_unchanged_slot(connection_.get(), &settings_, &server_));
    if (!needs_slot && server_.is_slot_user_alike) WEIR_CO_CHECK(co_await release_slot(connection_.get(), &settings_, &server_));
    if (!server_.has_publication) {
      WEIR_CO_TRY(const auto tables, co_await read_tables(connection_.get(), &settings_, &listed_, &stored_));
      WEIR_CO_CHECK(co_await create_publication(connection_.get(), &settings_, &server_, &tables));
    }
    Position position = needs_slot ? Position() : stored_;
    if (needs_slot) {
      WEIR_CO_TRY(position.lsn, co_await create_slot(replication_.get(), &settings_));
    }
    WEIR_CO_CHECK(co_await configure_slot_failover(replication_.get(), &settings_));
    position.identity = history_.identity;
    position.slot = settings_.slot;
    position.recovery = plan_.recovery;
    position.cluster = settings_.cluster_id;
    position.original_slot = plan_.original_slot;
    position.trims_padding = stored_.trims_padding;
    position.tables = progress_of_tables(listed_, stored_, start, needs_slot);
    for (TableProgress& table : position.tables) {
      // A large value may come from a transaction that the promoted standby did not receive.
      if (history_.fork_lsn != 0 && table.reread_lsn > history_.fork_lsn) table.fingerprint = 0;
    }
    WEIR_CO_TRY(std::vector<TableHistory> histories, parse_table_histories(start.position, position));
    capture_.emplace(context_.env(), settings_, listed_, *connection_, std::move(start), std::move(position),
                     std::move(histories));
    // The source cannot reach a server that its URL no longer names.
    const std::string old_slot =
        has_other_history_ ? fmt::format("; if the previous server still runs, drop slot {} there", settings_.slot) : "";
    if (!loss.empty()) capture_->add_notice(loss + "; the source created a new slot and a new snapshot of all tables" + old_slot);
    WEIR_CO_CHECK(co_await capture_->refresh_tables());
    const Result<void> started = co_await capture_->start_stream(std::move(replication_));
    if (!started) co_return fail(co_await recover(started.error()));
    co_return started;
  }

  Uuid rereads_after() const override { return rereads_after_; }

  Task<Result<SourceBatch>> next(size_t bytes_max, rpc::Patience patience) override {
    Result<SourceBatch> batch = co_await capture_->next(bytes_max, std::move(patience));
    if (!batch) co_return fail(co_await recover(batch.error()));
    co_return batch;
  }

  void acknowledge(std::string_view position) override { capture_->acknowledge(position); }
  void request_snapshot(size_t table) override { capture_->request_snapshot(table); }
  void update_status(Status& status) override { capture_->update_status(status); }

  Task<Result<std::vector<std::string>>> monitor(rpc::Patience patience) override {
    if (is_slot_of_original()) co_return std::vector<std::string>();
    settings_.limit_timeout(patience.deadline.when - context_.env().executor.now(), settings_.server.address);
    WEIR_CO_TRY(connection_, co_await connect(false, patience.stop));
    WEIR_CO_TRY(std::vector<std::string> warnings, co_await limit_retained_wal(connection_.get(), &settings_));
    WEIR_CO_TRY(const std::vector<std::string> more, co_await failover_warnings(connection_.get(), &settings_));
    warnings.insert(warnings.end(), more.begin(), more.end());
    WEIR_CO_TRY(const std::vector<std::string> failures, co_await withdraw_unpublishable_tables(connection_.get(), &settings_));
    warnings.insert(warnings.end(), failures.begin(), failures.end());
    if (!plan_.is_final) co_return warnings;
    WEIR_CO_TRY(const std::vector<std::string> unused, co_await unused_slot_warnings(connection_.get(), &settings_));
    warnings.insert(warnings.end(), unused.begin(), unused.end());
    co_return warnings;
  }

  Task<Result<void>> drop(rpc::Patience patience) override {
    settings_.limit_timeout(patience.deadline.when - context_.env().executor.now(), settings_.server.address);
    const Result<void> dropped = co_await drop_own_slots(patience.stop);
    if (!dropped) {
      co_return fail(dropped.error().code(),
                     fmt::format("could not remove the replication slot, which retains WAL, or the publication: {}; {}",
                                 dropped.error().message(), how_to_drop(settings_)));
    }
    if (!is_slot_of_original() && plan_.original_slot.empty()) co_return dropped;
    const Settings original = is_slot_of_original() ? settings_ : with_slot(settings_, plan_.original_slot);
    WEIR_CO_TRY(const ServerState server, co_await read_server_state(connection_.get(), &original));
    if (!server.has_slot) co_return dropped;
    co_return fail(
        SqlState::kObjectNotInPrerequisiteState,
        "the recovery is open, so the original keeps its replication slot, which retains WAL; if the original is gone, " +
            how_to_drop(original));
  }

  Task<void> close() override {
    if (capture_) co_await capture_->close();
    for (postgres::Connection* connection : {connection_.get(), replication_.get()}) {
      if (connection != nullptr) co_await connection->terminate();
    }
  }

 private:
  // A restored source takes a named slot only when it runs.
  bool is_slot_of_original() const { return plan_.is_open && plan_.is_first_run && plan_.original_slot.empty(); }

  Task<Result<void>> drop_obsolete_slots() {
    for (const std::string& slot : plan_.obsolete_slots) {
      const Settings obsolete = with_slot(settings_, slot);
      WEIR_CO_CHECK(co_await drop_slot_and_publication(connection_.get(), &obsolete));
    }
    co_return Result<void>();
  }

  Task<Result<void>> drop_own_slots(runtime::StopToken stop) {
    WEIR_CO_TRY(connection_, co_await connect(false, std::move(stop)));
    if (is_slot_of_original()) co_return Result<void>();
    WEIR_CO_CHECK(co_await drop_obsolete_slots());
    co_return co_await drop_slot_and_publication(connection_.get(), &settings_);
  }

  Task<Result<ConnectionPtr>> connect(bool is_replication, runtime::StopToken stop) {
    PostgresServer server = session_for(settings_, is_replication);
    if (is_replication) {  // both connections must reach the same host
      server.address.at = connection_->server();
      server.address.further_hosts.clear();
    }
    Result<ConnectionPtr> connection = co_await connect_to_postgres(&context_, std::move(server), std::move(stop));
    if (connection) (*connection)->set_timeout(settings_.timeout);
    if (!connection && is_replication && postgres::sqlstate_of(connection.error()) == "42501") {
      co_return fail(SqlState::kInsufficientPrivilege,
                     fmt::format("{}; run in PostgreSQL: ALTER ROLE {} REPLICATION", connection.error().message(),
                                 postgres::quote_identifier(settings_.server.address.user)));
    }
    co_return connection;
  }

  // Connects, reads the state of the server and the table names, and checks that the source can continue from `position`.
  Task<Result<void>> inspect(std::string position, runtime::StopToken stop) {
    WEIR_CO_CHECK(set_position(position));
    if (!plan_.may_continue) {
      co_return fail(SqlState::kInvalidParameterValue,
                     fmt::format("the source uses replication slot {}; to change the slot, drop the source and create it again",
                                 stored_.slot));
    }
    WEIR_CO_TRY(connection_, co_await connect(false, stop));
    WEIR_CO_TRY(server_, co_await read_server_state(connection_.get(), &settings_));
    WEIR_CO_TRY(replication_, co_await connect(true, stop));
    WEIR_CO_CHECK(check_failover_option(*connection_, settings_));
    WEIR_CO_TRY(history_, co_await read_history(replication_.get(), &server_, &stored_));
    const Result<void> history = check_history(stored_, history_, server_);
    if (!history && !settings_.snapshots_on_database_change) co_return history;
    has_other_history_ = !history;
    if (server_.is_slot_foreign)
      co_return fail(
          SqlState::kDuplicateObject,
          fmt::format("replication slot {} belongs to another database or plugin; set the option slot", settings_.slot));
    if (!server_.has_slot && !server_.has_free_slot)
      co_return fail(SqlState::kConfigurationLimitExceeded,
                     "all replication slots are in use; drop one, or increase max_replication_slots");
    WEIR_CO_TRY(selected_, co_await select_tables(connection_.get(), &settings_, &declared_));
    co_return Result<void>();
  }

  // Returns why the slot no longer has all changes after the stored position, or "".
  std::string reason_for_new_slot() const {
    if (has_other_history_) return "the database was restored, failed over or replaced";
    if (stored_.slot != settings_.slot) return fmt::format("replication slot {} belongs to the original cluster", stored_.slot);
    if (plan_.unclean)
      return fmt::format("the {} may have left the tables at another point than the source", name_of(*plan_.unclean));
    if (!server_.has_publication) return fmt::format("publication {} did not exist", settings_.publication);
    if (!server_.has_slot) return fmt::format("replication slot {} was dropped", settings_.slot);
    if (server_.is_slot_lost) return fmt::format("replication slot {} exceeded max_slot_wal_keep_size", settings_.slot);
    if (server_.confirmed_lsn > stored_.lsn) return fmt::format("replication slot {} was ahead of the source", settings_.slot);
    return "";
  }

  // Makes the errors transient that a new slot cures, and explains those that it cures only after a repair.
  Task<Error> recover(Error error) {
    const std::string_view state = postgres::sqlstate_of(error);
    if (state == "22021" || state == "22P05") {
      co_return Error(
          SqlState::kObjectNotInPrerequisiteState,
          fmt::format("a value in a captured table cannot be converted to UTF-8: {}; correct it in PostgreSQL and run "
                      "SELECT pg_drop_replication_slot('{}') there, then ALTER SOURCE {} RESUME reads all tables again",
                      error.message(), settings_.slot, settings_.source));
    }
    // 42704: the slot is missing, or the publication was missing at some point of the WAL. 55000: the slot is invalid.
    if (state != "42704" && state != "55000") co_return error;
    const Result<ServerState> server = co_await read_server_state(connection_.get(), &settings_);
    const Result<void> confirmed = co_await fence_->confirm();
    if (server && confirmed) (void)co_await drop_unchanged_slot(connection_.get(), &settings_, &*server);
    co_return Error(ErrorCode::kUnavailable, error.message());
  }

  Context& context_;
  Settings settings_;
  SourceFence* fence_ = nullptr;  // set by open()
  ConnectionPtr connection_;
  ConnectionPtr replication_;  // until capture_ takes it over
  Position stored_;            // these six are set by inspect()
  SlotPlan plan_;
  ServerState server_;
  ServerHistory history_;
  bool has_other_history_ = false;
  std::vector<postgres::TableName> selected_;
  std::vector<SourceTable> declared_;
  std::vector<ListedTable> listed_;
  Uuid rereads_after_;
  std::optional<PostgresCapture> capture_;
};

}  // namespace

Result<std::unique_ptr<SourceConnector>> make_postgres_source(Context& context, const SourceIdentity& identity,
                                                              Options& options) {
  WEIR_TRY(Settings settings, read_settings(identity, options));
  return std::make_unique<PostgresSource>(context, std::move(settings));
}

}  // namespace weir::connect::cdc
