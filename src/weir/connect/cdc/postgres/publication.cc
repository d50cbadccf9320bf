#include "weir/connect/cdc/postgres/publication.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/connect/cdc/postgres/catalog.h"

namespace weir::connect::cdc {
namespace {

// The arguments are the publication and ownership_condition().
constexpr std::string_view kOwnMembersQuery = R"(
SELECT nspname, relname FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid JOIN pg_class c ON c.oid = prrelid
JOIN pg_namespace s ON s.oid = relnamespace WHERE pubname = {} AND {})";

std::string alter_publication(const Settings& settings, std::string_view action) {
  return fmt::format("ALTER PUBLICATION {} {};", postgres::quote_identifier(settings.publication), action);
}

// The statements that make the publication send all changes of the table, or "".
std::string publication_repairs(const Settings& settings, const CapturedTable& table) {
  const Publishing& state = table.publishing;
  std::string statements;
  const auto add = [&](std::string_view action) {
    statements += (statements.empty() ? "" : " ") + alter_publication(settings, action);
  };
  if (state.lacks_generated_columns) add("SET (publish_generated_columns = stored)");
  if (state.lacks_options) add("SET (publish = 'insert, update, delete, truncate', publish_via_partition_root = true)");
  if (state.is_filtered) add("DROP TABLE " + table.target());
  if (state.is_filtered || !state.is_included) add("ADD TABLE " + table.target());
  return statements;
}

// Without the last option, a stored generated column that is added later could make updates fail.
std::string create_publication_statement(const Settings& settings, const ServerState& server, const std::string& tables) {
  return fmt::format("CREATE PUBLICATION {}{} WITH (publish_via_partition_root = true{});",
                     postgres::quote_identifier(settings.publication), tables,
                     server.major_version >= kGeneratedColumnsVersion ? ", publish_generated_columns = stored" : "");
}

std::unexpected<Error> needs_administrator(const Settings& settings, std::string_view problem, const std::string& statements) {
  return fail(SqlState::kInsufficientPrivilege, fmt::format("publication {} {}; run in database {} as an administrator: {}",
                                                            postgres::quote_identifier(settings.publication), problem,
                                                            settings.server.address.database, statements));
}

Result<void> check_may_create_publication(const Settings& settings, const ServerState& server,
                                          const std::vector<CapturedTable>& tables) {
  bool is_permitted = server.may_create_publication;
  std::string list;
  for (const CapturedTable& table : tables) {
    if (!table.publishing.is_possible) continue;
    list += (list.empty() ? " FOR TABLE " : ", ") + table.target();
    is_permitted = is_permitted && table.is_owned;
  }
  if (is_permitted) return {};
  return needs_administrator(settings, "does not exist, and the source's user cannot create it",
                             create_publication_statement(settings, server, list));
}

Task<Result<std::vector<ListedTable>>> read_own_members(postgres::Connection* connection, const Settings* settings) {
  WEIR_CO_TRY(const postgres::QueryResult result,
              co_await connection->query(
                  fmt::format(kOwnMembersQuery, postgres::quote_literal(settings->publication), ownership_condition(*settings))));
  std::vector<ListedTable> members(result.rows.size());
  for (size_t row = 0; row < members.size(); ++row)
    members[row].name = {std::string(result.text(row, 0)), std::string(result.text(row, 1))};
  co_return members;
}

}  // namespace

Result<void> check_publication(const Settings& settings, const ServerState& server, const std::vector<ListedTable>& listed,
                               const std::vector<CapturedTable>& tables) {
  if (!server.has_publication) return check_may_create_publication(settings, server, tables);
  std::string statements;
  for (size_t i = 0; i < tables.size(); ++i) {
    if (listed[i].declared != nullptr || (server.owns_publication && tables[i].is_owned)) continue;
    const std::string repairs = publication_repairs(settings, tables[i]);
    if (!statements.contains(repairs)) statements += (statements.empty() ? "" : " ") + repairs;
  }
  if (statements.empty()) return {};
  return needs_administrator(settings, "does not send all changes of the tables", statements);
}

Task<Result<void>> create_publication(postgres::Connection* connection, const Settings* settings, const ServerState* server,
                                      const std::vector<CapturedTable>* tables) {
  WEIR_ASSERT(!server->has_publication);  // the comment would make that of an administrator ours
  WEIR_CO_CHECK(check_may_create_publication(*settings, *server, *tables));
  const Result<postgres::QueryResult> created = co_await connection->query(
      fmt::format("{} COMMENT ON PUBLICATION {} IS {}", create_publication_statement(*settings, *server, ""),
                  postgres::quote_identifier(settings->publication),
                  postgres::quote_literal(owner_comment(settings->owner, settings->source))));
  if (!created) co_return fail(retrying_duplicate(created.error()));
  WEIR_CO_TRY(std::vector<std::string> changes, co_await publication_changes(connection, settings, tables));
  WEIR_CO_CHECK(co_await change_publication(connection, std::move(changes), kPublicationLockWaitMax));
  co_return Result<void>();
}

Task<Result<std::vector<std::string>>> publication_changes(postgres::Connection* connection, const Settings* settings,
                                                           const std::vector<CapturedTable>* tables) {
  WEIR_CO_TRY(const std::vector<ListedTable> members, co_await read_own_members(connection, settings));
  std::vector<std::string> changes;
  for (const ListedTable& member : members) {
    const auto table = std::ranges::find(*tables, member.name, &CapturedTable::name);
    if (table == tables->end() || !table->publishing.is_possible)
      changes.push_back(alter_publication(*settings, "DROP TABLE ONLY " + member.name.quoted()));
  }
  for (const CapturedTable& table : *tables) {
    if (table.publishing.is_possible && (table.is_owned || table.publishing.is_included))
      changes.push_back(publication_repairs(*settings, table));
  }
  std::erase(changes, "");
  co_return changes;
}

Task<Result<std::vector<std::string>>> change_publication(postgres::Connection* connection, std::vector<std::string> changes,
                                                          Duration lock_wait) {
  std::vector<std::string> warnings;
  for (const std::string& change : changes) {
    const Result<postgres::QueryResult> changed =
        co_await connection->query(fmt::format("SET LOCAL lock_timeout = {}; {}", lock_wait / 1ms, change));
    if (changed) continue;
    const std::string_view state = postgres::sqlstate_of(changed.error());
    if (state.empty()) co_return fail(changed.error());
    if (state == "42704") continue;  // another connection of the source has removed the table
    const std::string& message = changed.error().message();
    warnings.push_back(fmt::format("cannot change the publication: {}; the source tries again: {}",
                                   message.substr(0, message.find('\n')), change));
  }
  co_return warnings;
}

Task<Result<std::vector<std::string>>> withdraw_unpublishable_tables(postgres::Connection* connection, const Settings* settings) {
  WEIR_CO_TRY(const std::vector<ListedTable> members, co_await read_own_members(connection, settings));
  const Position position;
  WEIR_CO_TRY(const std::vector<CapturedTable> tables, co_await read_tables(connection, settings, &members, &position));
  std::vector<std::string> changes;
  for (const CapturedTable& table : tables) {
    if (!table.publishing.is_member) continue;
    if (!table.publishing.is_possible)
      changes.push_back(alter_publication(*settings, "DROP TABLE ONLY " + table.name.quoted()));
    else if (table.publishing.lacks_generated_columns)
      changes.push_back(publication_repairs(*settings, table));
  }
  co_return co_await change_publication(connection, std::move(changes), kPublicationLockWaitMax);
}

Result<void> check_published(const Settings& settings, const ServerState& server, const CapturedTable& table) {
  const std::string repairs = publication_repairs(settings, table);
  if (repairs.empty()) return {};
  return fail(SqlState::kObjectNotInPrerequisiteState,
              server.owns_publication && table.is_owned
                  ? "it could not be added to the publication; the source tries again"
                  : "the publication does not send all of its changes; run in PostgreSQL: " + repairs);
}

}  // namespace weir::connect::cdc
