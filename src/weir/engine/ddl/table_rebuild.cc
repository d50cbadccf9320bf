#include "weir/engine/ddl/table_rebuild.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/client/admin.h"
#include "weir/engine/access/acl_upkeep.h"
#include "weir/engine/catalog/output_effects.h"
#include "weir/engine/query_error.h"
#include "weir/engine/table/table_topic.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/sql/table_text.h"
#include "weir/streams/source/table_start.h"

namespace weir::engine {
namespace {

using StatementResults = std::vector<StatementResult>;

constexpr Duration kRebuiltTopicTimeMax = 30s;

Task<Result<StatementResults>> fill_and_create(DdlServices* engine, const PreparedQueries* queries, std::string definition,
                                               std::string generated_topic) {
  WEIR_CO_TRY(StatementResults written, co_await engine->queries.execute_all(queries, queries->request->stop.token()));
  const ExecuteOptions options{.request = queries->request};
  const TopicSwitch topic{.generated = std::move(generated_topic)};
  WEIR_CO_TRY(const StatementResults created,
              co_await engine->ddl.execute(std::move(definition), options, &queries->caller, topic));
  written.front().changes = created.back().changes;
  co_return written;
}

Task<Result<StatementResults>> create_table_as(DdlServices* engine, PreparedQueries* queries) {
  auto& rows = std::get<sql::InsertRows>(queries->statements.front().what);
  if (queries->statements.front().is_skipped) {
    const std::string notice = fmt::format("relation \"{}\" already exists, skipping", rows.table->name);
    co_return StatementResults(1, {.tag = "CREATE TABLE AS", .text = "", .notices = as_warnings(notice)});
  }
  std::string definition = rows.table->text;
  std::string generated;
  if (!sql::has_table_topic(definition)) {
    generated = generate_topic_name(engine->context.env, rows.table->name);
    definition = sql::with_table_topic(definition, generated);
  }
  const ExecuteOptions trial{.dry_run = true, .request = queries->request};
  WEIR_CO_CHECK(co_await engine->ddl.execute(definition, trial, &queries->caller));
  sql::Catalog alone;
  WEIR_CO_TRY(const std::vector<sql::Prepared> prepared, sql::prepare(definition, alone));
  const auto& table = std::get<sql::CreateSource>(prepared.front().what);
  rows.table = table.object;
  const RowTopic topic{
      .name = table.source.topic, .has_key = !table.source.key.empty(), .keeps_all_rows = true, .partitions = table.partitions};
  std::vector<RequiredPrivilege> required(
      1, {.permission = auth::Permission::kWrite, .name = topic.name, .object = table.object->name});
  WEIR_CO_CHECK(co_await engine->privileges.require(&queries->caller, std::move(required)));
  if (!generated.empty()) WEIR_CO_CHECK(co_await copy_denials(&engine->context, Names{table.object->name}, generated));
  const Result<void> made =
      co_await create_topic(&engine->context.cluster, topic, engine->context.patience(kRebuiltTopicTimeMax));
  if (!made && made.error().code() == ErrorCode::kTopicAlreadyExists) {
    co_return fail(SqlState::kDuplicateTable,
                   fmt::format("topic \"{}\" already exists, and CREATE TABLE AS needs a new one", topic.name));
  }
  WEIR_CO_CHECK(made);
  Result<StatementResults> results = co_await fill_and_create(engine, queries, std::move(definition), std::move(generated));
  if (results) co_return results;
  client::Admin admin(engine->context.cluster);
  const Result<void> deleted = co_await admin.delete_topic(topic.name, engine->context.patience(kRebuiltTopicTimeMax));
  if (!deleted)
    engine->context.env.log.warning("cannot delete topic \"{}\" of a failed CREATE TABLE AS: {}", topic.name,
                                    deleted.error().describe());
  co_return results;
}

// The views of an append-only table cannot retract rows, so they are rebuilt, as for any replaced table.
Task<Result<StatementResults>> truncate_table(DdlServices* engine, const PreparedQueries* queries) {
  // The caller's copy of the table may lack its definition.
  const std::string& name = std::get<sql::InsertRows>(queries->statements.front().what).table->name;
  const sql::ObjectPtr stored = engine->store.objects().catalog.find(name);
  if (stored == nullptr || stored->table == nullptr || stored->has_key)
    co_return fail(SqlState::kUndefinedTable, fmt::format("table \"{}\" no longer exists", name));
  const sql::Object& table = *stored;
  const TableTopic* const old = find_table_topic(engine->store.objects().file.table_topics, {table.topic});
  if (old == nullptr) {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   fmt::format("cannot truncate table \"{}\", because it is append-only and its topic was named or existed "
                               "before; use CREATE OR REPLACE TABLE with another topic",
                               table.name));
  }
  WEIR_CO_CHECK(check_no_sink_writes(table, engine->store.objects().catalog));
  const bool keeps_old_topic = !old->is_generated && generated_topic_prefix(table.topic).empty();
  const std::string topic = generate_topic_name(engine->context.env, table.name);
  const ExecuteOptions options{.request = queries->request, .accepts = engine->accepts};
  sql::TableText moved(sql::with_table_topic(table.text, topic));
  moved.drop_option(streams::kTableStartOption);
  const std::string definition = sql::as_table_replacement(moved.text());
  const TopicSwitch change{topic, stored};
  WEIR_CO_TRY(StatementResults results, co_await execute_after_drain(*engine, definition, options, &queries->caller, change));
  results.front().tag = "TRUNCATE TABLE";
  if (keeps_old_topic) {
    append_warning(
        results.front().warnings,
        fmt::format("table \"{}\" is now stored in topic \"{}\", and no longer reads topic \"{}\", which has its old rows",
                    table.name, topic, table.topic));
  }
  co_return results;
}

}  // namespace

Result<void> check_no_sink_writes(const sql::Object& table, const sql::Catalog& catalog) {
  for (const auto& [name, other] : catalog.all()) {
    if (other->topic != table.topic || !writes_to_its_topic(*other)) continue;
    return fail(query_error(
        SqlState::kDependentObjectsStillExist,
        fmt::format("cannot move table \"{}\" to a new topic, because a sink or a connector writes to its topic", table.name),
        "Drop that first, or convert or filter the rows in a view."));
  }
  return {};
}

bool rebuilds_table(const sql::Prepared& prepared) {
  const auto* const rows = std::get_if<sql::InsertRows>(&prepared.what);
  return rows != nullptr && (rows->kind == sql::InsertRows::Kind::kCreate || rows->kind == sql::InsertRows::Kind::kTruncate);
}

Task<Result<StatementResults>> rebuild_table(DdlServices engine, PreparedQueries queries) {
  if (queries.statements.size() > 1) {
    const std::string& tag = std::ranges::find_if(queries.statements, rebuilds_table)->tag;
    co_return fail(SqlState::kFeatureNotSupported, fmt::format("cannot mix {} with other statements; send it separately", tag));
  }
  if (std::get<sql::InsertRows>(queries.statements.front().what).kind == sql::InsertRows::Kind::kTruncate)
    co_return co_await truncate_table(&engine, &queries);
  co_return co_await create_table_as(&engine, &queries);
}

}  // namespace weir::engine
