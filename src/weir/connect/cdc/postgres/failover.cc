#include "weir/connect/cdc/postgres/failover.h"

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/connect/cdc/postgres/catalog.h"
#include "weir/postgres/replication.h"

namespace weir::connect::cdc {
namespace {

constexpr int64_t kFailoverSlotsVersion = 17;

constexpr std::string_view kAwaitedStandbysQuery = R"(
SELECT name, coalesce(active, false) FROM string_to_table(current_setting('synchronized_standby_slots'), ',') item,
  lower(btrim(item, ' "')) name LEFT JOIN pg_replication_slots ON slot_name = name)";

bool has_failover_slots(const postgres::Connection& connection) {
  return integer_of(connection.parameter("server_version")) >= kFailoverSlotsVersion;
}

// A history file has a line "TIMELINE\tLSN\tREASON" for each ancestor.
uint64_t end_of_timeline(std::string_view history, const std::string& timeline) {
  const std::string lines = "\n" + std::string(history);
  const std::string start = "\n" + timeline + "\t";
  const size_t found = lines.find(start);
  if (found == std::string::npos) return 0;
  const std::string_view rest = std::string_view(lines).substr(found + start.size());
  return postgres::parse_lsn(rest.substr(0, rest.find('\t'))).value_or(0);
}

std::unexpected<Error> other_history(const std::string& reason) {
  return fail(SqlState::kObjectNotInPrerequisiteState, "the database was restored, failed over or replaced: " + reason +
                                                           "; to read all tables again, set on_database_change = 'snapshot'");
}

Result<void> check_promotion(const Position& position, uint64_t fork_lsn, const ServerState& server) {
  if (position.lsn > fork_lsn || position.partial_commit_lsn >= fork_lsn) {
    return other_history(
        fmt::format("the source has read timeline {} beyond LSN {}, where the server left it; synchronized_standby_slots "
                    "keeps a source from getting ahead of a standby",
                    position.identity.timeline, postgres::lsn_text(fork_lsn)));
  }
  if (server.has_slot && !server.is_slot_lost) return {};
  return other_history(
      fmt::format("the server was promoted without a valid copy of replication slot {}, which needs PostgreSQL 17 "
                  "and sync_replication_slots = on",
                  position.slot));
}

}  // namespace

Task<Result<ServerHistory>> read_history(postgres::Connection* replication, const ServerState* server, const Position* position) {
  WEIR_CO_TRY(const postgres::QueryResult identified, co_await replication->query("IDENTIFY_SYSTEM"));
  ServerHistory history;
  history.identity = {std::string(identified.text(0, 0)), std::string(identified.text(0, 1)), server->database_oid};
  history.lsn = postgres::parse_lsn(identified.text(0, 2)).value_or(0);
  const DatabaseIdentity& read = position->identity;
  const int64_t timeline = integer_of(history.identity.timeline);
  if (read.system != history.identity.system || read.database != server->database_oid || integer_of(read.timeline) >= timeline)
    co_return history;
  const Result<postgres::QueryResult> file = co_await replication->query(fmt::format("TIMELINE_HISTORY {}", timeline));
  // 58P01: the file has been removed.
  if (!file && postgres::sqlstate_of(file.error()) != "58P01") co_return fail(file.error());
  if (file) history.fork_lsn = end_of_timeline(file->text(0, 1), read.timeline);
  co_return history;
}

Result<void> check_history(const Position& position, const ServerHistory& history, const ServerState& server) {
  if (position.lsn == 0) return {};
  // A standby's copy of the slot may be older than the original.
  if (history.fork_lsn != 0) return check_promotion(position, history.fork_lsn, server);
  const bool is_slot_older = server.restart_lsn != 0 && server.restart_lsn < position.restart_lsn;
  if (history.identity == position.identity && history.lsn >= position.lsn && !is_slot_older) return {};
  const auto text = [](const DatabaseIdentity& one, uint64_t at) {
    return fmt::format("system identifier {}, timeline {}, database OID {}, LSN {}", one.system, one.timeline, one.database,
                       postgres::lsn_text(at));
  };
  return other_history(fmt::format("the source has read up to {}, but the server has {}", text(position.identity, position.lsn),
                                   text(history.identity, history.lsn)));
}

Result<void> check_failover_option(const postgres::Connection& connection, const Settings& settings) {
  if (!settings.failover.value_or(false) || has_failover_slots(connection)) return {};
  return fail(SqlState::kFeatureNotSupported, "failover slots require PostgreSQL 17 or later, but the server has version " +
                                                  connection.parameter("server_version"));
}

Task<Result<void>> configure_slot_failover(postgres::Connection* replication, const Settings* settings) {
  if (!has_failover_slots(*replication)) co_return Result<void>();
  const bool is_wanted = settings->failover.value_or(true);
  // The command would wait for a slot that is in use.
  WEIR_CO_TRY(const postgres::QueryResult differing,
              co_await replication->query(
                  fmt::format("SELECT 1 FROM pg_replication_slots WHERE slot_name = {} AND failover <> {} AND NOT active",
                              postgres::quote_literal(settings->slot), is_wanted)));
  if (differing.rows.empty()) co_return Result<void>();
  WEIR_CO_CHECK(
      co_await replication->query(fmt::format("ALTER_REPLICATION_SLOT \"{}\" (FAILOVER {})", settings->slot, is_wanted)));
  co_return Result<void>();
}

Task<Result<std::vector<std::string>>> failover_warnings(postgres::Connection* connection, const Settings* settings) {
  std::vector<std::string> warnings;
  if (!has_failover_slots(*connection) || !settings->failover.value_or(true)) co_return warnings;
  WEIR_CO_TRY(const postgres::QueryResult standbys, co_await connection->query(std::string(kAwaitedStandbysQuery)));
  const bool expects_failover = settings->failover.has_value() || !settings->server.address.further_hosts.empty();
  if (standbys.rows.empty() && expects_failover) {
    warnings.emplace_back(
        "synchronized_standby_slots is not set in PostgreSQL, so the source can get ahead of a standby and then cannot continue "
        "after its promotion");
  }
  for (size_t row = 0; row < standbys.rows.size(); ++row) {
    if (standbys.text(row, 1) == "t") continue;
    warnings.push_back(fmt::format(
        "all changes wait for the standby of replication slot {}; start it, or remove the slot from synchronized_standby_slots",
        standbys.text(row, 0)));
  }
  co_return warnings;
}

}  // namespace weir::connect::cdc
