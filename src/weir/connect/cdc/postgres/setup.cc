#include "weir/connect/cdc/postgres/setup.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/connect/cdc/postgres/catalog.h"
#include "weir/postgres/replication.h"

namespace weir::connect::cdc {
namespace {

using postgres::QueryResult;
using postgres::quote_identifier;
using postgres::quote_literal;

constexpr int64_t kServerVersionMin = 14;  // the first whose pgoutput sends logical messages
constexpr int64_t kRetainedWalWarningBytes = int64_t{1} << 30;
constexpr int kTerminateAttemptsMax = 10;
constexpr int kTerminateWaitMs = 500;

// The arguments are the slot, the publication and ownership_condition().
constexpr std::string_view kServerStateQuery = R"(
SELECT current_setting('wal_level'), pg_is_in_recovery(), d.oid,
  (SELECT count(*) FROM pg_replication_slots) < current_setting('max_replication_slots')::int,
  current_setting('max_slot_wal_keep_size') = '-1', current_setting('synchronous_standby_names') LIKE '%*%',
  has_database_privilege(d.oid, 'CREATE'),
  p.oid IS NOT NULL, {2},
  slot_name IS NOT NULL, datoid IS DISTINCT FROM d.oid OR plugin <> 'pgoutput', wal_status = 'lost',
  EXISTS (SELECT FROM pg_stat_activity WHERE pid = active_pid AND usename = current_user
    AND application_name = current_setting('application_name')), coalesce(active_pid, 0),
  confirmed_flush_lsn, restart_lsn, CASE WHEN NOT pg_is_in_recovery() THEN pg_current_wal_lsn() END
FROM pg_database d
LEFT JOIN pg_replication_slots ON slot_name = {0} LEFT JOIN pg_publication p ON pubname = {1}
WHERE datname = current_database())";

// The arguments are the beginning of the owner's comment, and the source's slot.
constexpr std::string_view kUnusedSlotsQuery = R"(
SELECT slot_name FROM pg_replication_slots JOIN pg_publication p ON pubname = slot_name
WHERE obj_description(p.oid, 'pg_publication') ^@ {} AND slot_name <> {} AND database = current_database() AND NOT active)";

std::string megabytes_text(int64_t bytes) { return fmt::format("{} MB", bytes >> 20); }

std::string own_slot_clauses(const Settings& settings) {
  return fmt::format("FROM pg_replication_slots WHERE slot_name = {} AND database = current_database() AND plugin = 'pgoutput'",
                     quote_literal(settings.slot));
}

// `slot` are the clauses that select the slot. A session whose client does not read needs a second signal, because it blocks
// again while it reports the first.
Task<Result<void>> terminate_slot_session(postgres::Connection* connection, std::string slot) {
  for (int attempt = 0; attempt < kTerminateAttemptsMax; ++attempt) {
    WEIR_CO_TRY(const QueryResult ended, co_await connection->query(fmt::format("SELECT pg_terminate_backend(active_pid, {}) {}",
                                                                                kTerminateWaitMs, slot)));
    if (ended.text(0, 0) != "f") break;
  }
  co_return Result<void>();
}

Task<Result<void>> drop_slot(postgres::Connection* connection, const Settings* settings) {
  WEIR_CO_CHECK(co_await terminate_slot_session(connection, own_slot_clauses(*settings)));
  WEIR_CO_CHECK(co_await connection->query("SELECT pg_drop_replication_slot(slot_name) " + own_slot_clauses(*settings)));
  co_return Result<void>();
}

}  // namespace

Task<Result<ServerState>> read_server_state(postgres::Connection* connection, const Settings* settings) {
  const std::string version = connection->parameter("server_version");
  if (integer_of(version) < kServerVersionMin)
    co_return fail(SqlState::kFeatureNotSupported,
                   fmt::format("change data capture requires PostgreSQL 14 or later, but the server has version {}", version));
  WEIR_CO_TRY(const QueryResult result,
              co_await connection->query(fmt::format(kServerStateQuery, quote_literal(settings->slot),
                                                     quote_literal(settings->publication), ownership_condition(*settings))));
  size_t column = 0;
  const auto next = [&] { return result.text(0, column++); };
  if (const std::string_view level = next(); level != "logical") {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   fmt::format("change data capture requires wal_level = logical, but the server has {}; run ALTER SYSTEM SET "
                               "wal_level = logical and restart PostgreSQL",
                               level));
  }
  if (next() == "t")
    co_return fail(ErrorCode::kUnavailable,
                   connection->server().text() + " is a standby; change data capture requires the primary");
  ServerState state;
  state.major_version = integer_of(version);
  state.database_oid = next();
  for (bool* flag : {&state.has_free_slot, &state.is_slot_wal_unlimited, &state.accepts_any_standby,
                     &state.may_create_publication, &state.has_publication, &state.owns_publication, &state.has_slot,
                     &state.is_slot_foreign, &state.is_slot_lost, &state.is_slot_user_alike}) {
    *flag = next() == "t";
  }
  state.is_slot_foreign = state.is_slot_foreign && state.has_slot;
  state.slot_pid = integer_of(next());
  state.confirmed_lsn = postgres::parse_lsn(next()).value_or(0);
  state.restart_lsn = postgres::parse_lsn(next()).value_or(0);
  state.current_lsn = postgres::parse_lsn(next()).value_or(0);
  co_return state;
}

Error retrying_duplicate(const Error& error) {
  const std::string_view state = postgres::sqlstate_of(error);
  return state == "42710" || state == "23505" ? Error(ErrorCode::kUnavailable, error.message()) : error;
}

Task<Result<uint64_t>> create_slot(postgres::Connection* replication, const Settings* settings) {
  const Result<QueryResult> created = co_await replication->query(
      fmt::format("CREATE_REPLICATION_SLOT \"{}\" LOGICAL pgoutput NOEXPORT_SNAPSHOT", settings->slot));
  if (!created && postgres::sqlstate_of(created.error()) == "55P03")
    co_return fail(ErrorCode::kUnavailable, "creating the replication slot waits for a transaction to end; see pg_stat_activity");
  if (!created) co_return fail(retrying_duplicate(created.error()));
  const std::optional<postgres::Lsn> lsn = postgres::parse_lsn(created->text(0, 1));
  if (!lsn) co_return postgres::protocol_violation();
  co_return *lsn;
}

Task<Result<void>> release_slot(postgres::Connection* connection, const Settings* settings, const ServerState* seen) {
  return terminate_slot_session(connection, fmt::format("{} AND active_pid = {}", own_slot_clauses(*settings), seen->slot_pid));
}

Task<Result<void>> drop_unchanged_slot(postgres::Connection* connection, const Settings* settings, const ServerState* seen) {
  if (!seen->has_slot) co_return Result<void>();
  WEIR_CO_CHECK(co_await release_slot(connection, settings, seen));
  WEIR_CO_CHECK(co_await connection->query(
      fmt::format("SELECT pg_drop_replication_slot(slot_name) {} AND coalesce(confirmed_flush_lsn, '0/0') = '{}'",
                  own_slot_clauses(*settings), postgres::lsn_text(seen->confirmed_lsn))));
  co_return Result<void>();
}

Task<Result<void>> drop_slot_and_publication(postgres::Connection* connection, const Settings* settings) {
  WEIR_CO_CHECK(co_await drop_slot(connection, settings));
  WEIR_CO_TRY(const ServerState server, co_await read_server_state(connection, settings));
  if (server.owns_publication)
    WEIR_CO_CHECK(co_await connection->query("DROP PUBLICATION " + quote_identifier(settings->publication)));
  co_return Result<void>();
}

Task<Result<std::vector<std::string>>> unused_slot_warnings(postgres::Connection* connection, const Settings* settings) {
  WEIR_CO_TRY(const QueryResult slots,
              co_await connection->query(fmt::format(kUnusedSlotsQuery, quote_literal(owner_comment("", settings->source)),
                                                     quote_literal(settings->slot))));
  std::vector<std::string> warnings;
  for (size_t row = 0; row < slots.rows.size(); ++row) {
    warnings.push_back(fmt::format(
        "replication slot {0}, which a source of this name has created in another cluster, is not in use and retains WAL; if "
        "that cluster is gone, run in database {1}: SELECT pg_drop_replication_slot('{0}'); DROP PUBLICATION {0};",
        slots.text(row, 0), settings->server.address.database));
  }
  co_return warnings;
}

Task<Result<std::vector<std::string>>> limit_retained_wal(postgres::Connection* connection, const Settings* settings) {
  WEIR_CO_TRY(const ServerState server, co_await read_server_state(connection, settings));
  std::vector<std::string> warnings;
  const int64_t limit = settings->retained_wal_bytes_max;
  const int64_t retained =
      server.restart_lsn == 0 || server.is_slot_foreign ? 0 : static_cast<int64_t>(server.current_lsn - server.restart_lsn);
  const bool is_dropped = retained > limit;
  if (is_dropped) WEIR_CO_CHECK(co_await drop_slot(connection, settings));
  if (is_dropped || server.is_slot_lost || (!server.has_slot && server.has_publication)) {
    warnings.push_back(fmt::format(
        "replication slot {} is missing or invalid, as happens when it exceeds max_retained_wal ({}) or max_slot_wal_keep_size; "
        "all tables are read again when the source continues",
        settings->slot, megabytes_text(limit)));
  } else if (retained > std::min(kRetainedWalWarningBytes, limit / 2)) {
    warnings.push_back(fmt::format(
        "replication slot {} retains {} of WAL; above max_retained_wal ({}) it is dropped and all tables are read again",
        settings->slot, megabytes_text(retained), megabytes_text(limit)));
  }
  if (server.is_slot_wal_unlimited)
    warnings.emplace_back("max_slot_wal_keep_size is not set in PostgreSQL, so nothing limits the slot's WAL while Weir is down");
  if (server.accepts_any_standby) {
    warnings.emplace_back(
        "synchronous_standby_names contains *, so PostgreSQL can take the source for a synchronous standby and make commits wait "
        "for it; list the standbys by name");
  }
  co_return warnings;
}

}  // namespace weir::connect::cdc
