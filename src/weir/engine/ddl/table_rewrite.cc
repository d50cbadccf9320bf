#include "weir/engine/ddl/table_rewrite.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/client/produce.h"
#include "weir/engine/access/acl_upkeep.h"
#include "weir/engine/table/table_topic.h"
#include "weir/sql/names/resolved_text.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/table_alteration.h"

namespace weir::engine {
namespace {

constexpr Duration kRewriteRequestTimeMax = 30s;

// The new topic gets the partitions and the record size limit of the old one.
Task<Result<void>> create_rewritten_topic(EngineContext* context, const TableRewrite* rewrite) {
  const sql::Object& table = *rewrite->altered->object;
  RowTopic topic{.name = table.topic,
                 .has_key = table.has_key,
                 .keeps_all_rows = true,
                 .partitions = static_cast<int32_t>(rewrite->copied->ends.size())};
  const client::Patience patience = context->patience(kRewriteRequestTimeMax);
  const std::optional<size_t> bytes_max =
      co_await client::batch_bytes_max(context->cluster, rewrite->altered->alteration->before->topic, patience);
  topic.message_bytes_max = bytes_max.value_or(0);
  co_return co_await create_topic(&context->cluster, std::move(topic), patience);
}

Task<Result<std::vector<StatementResult>>> copy_and_switch(DdlServices* engine, std::string sql, ExecuteOptions options,
                                                           TopicSwitch topic) {
  EngineContext* const context = &engine->context;
  const Request& request = *options.request;
  const std::string& old_topic = topic.replaced->topic;
  WEIR_CO_TRY(const std::shared_ptr<const void> lock, co_await engine->queries.writer().lock(old_topic, request.stop.token()));
  WEIR_CO_TRY(topic.rewrite->copied, co_await committed_extent(context, old_topic, request.stop.token()));
  Names denied{topic.replaced->name, old_topic};
  WEIR_CO_CHECK(co_await copy_denials(context, std::move(denied), topic.generated));
  WEIR_CO_CHECK(co_await create_rewritten_topic(context, topic.rewrite));
  WEIR_CO_CHECK(co_await copy_table_rows(context, &engine->queries, &*topic.rewrite->altered, &options));
  co_return co_await execute_after_drain(*engine, std::move(sql), options, &request.caller, topic);
}

Task<void> delete_unused_copy(EngineContext* context, std::string topic) {
  client::Admin admin(context->cluster);
  const Result<void> deleted = co_await admin.delete_topic(topic, context->patience(kRewriteRequestTimeMax));
  if (!deleted && deleted.error().code() != ErrorCode::kUnknownTopicOrPartition)
    context->env.log.warning("cannot delete topic \"{}\" of a failed ALTER TABLE: {}", topic, deleted.error().describe());
}

std::optional<std::string> altered_table_name(std::string_view sql) {
  using Action = sql::AlterTableStatement::Action;
  const sql::SourceText text(sql);
  sql::TokenStream in(text);
  const auto first = sql::parse_statement(in);
  const auto* const alter = first && *first ? std::get_if<sql::AlterTableStatement>(&(*first)->what) : nullptr;
  if (alter == nullptr ||
      std::ranges::all_of(alter->actions, [](const Action& one) { return one.kind == Action::Kind::kAddColumn; }))
    return std::nullopt;
  const auto second = sql::parse_statement(in);
  return second && !*second ? std::optional(alter->table.text) : std::nullopt;
}

}  // namespace

std::optional<std::string> table_to_rewrite(std::string_view sql, const sql::Catalog& catalog,
                                            const sql::SessionContext& session) {
  if (!altered_table_name(sql)) return std::nullopt;
  const Result<sql::ResolvedText> resolved =
      sql::resolve_names(sql, catalog, sql::name_rules_of(&session, catalog.user()), false);
  return resolved ? altered_table_name(resolved->text) : std::nullopt;
}

Task<Result<std::vector<StatementResult>>> rewrite_table(DdlServices engine, std::string table, std::string sql,
                                                         ExecuteOptions options) {
  TableRewrite rewrite;
  TopicSwitch topic{.generated = generate_topic_name(engine.context.env, table), .rewrite = &rewrite};
  auto results = co_await execute_after_drain(engine, sql, options, &options.request->caller, topic);
  if (!results || !rewrite.altered) co_return results;
  topic.replaced = rewrite.altered->alteration->before;
  WEIR_CO_CHECK(check_no_sink_writes(*topic.replaced, engine.store.objects().catalog));
  // The old topic becomes read-only, also for other programs.
  if (find_table_topic(engine.store.objects().file.table_topics, {topic.replaced->topic}) == nullptr) {
    std::vector<RequiredPrivilege> required(1, {auth::Permission::kAlter, topic.replaced->topic});
    WEIR_CO_CHECK(co_await engine.privileges.require(&options.request->caller, std::move(required)));
  }
  if (options.dry_run) {
    WEIR_CO_CHECK(co_await copy_table_rows(&engine.context, &engine.queries, &*rewrite.altered, &options));
  } else {
    results = co_await copy_and_switch(&engine, std::move(sql), options, topic);
    if (!rewrite.may_be_stored) co_await delete_unused_copy(&engine.context, topic.generated);
    WEIR_CO_CHECK(results);
  }
  const std::string where =
      options.dry_run ? "would be stored in a new topic" : fmt::format("is now stored in topic \"{}\"", topic.generated);
  append_warning(results->front().warnings,
                 fmt::format("table \"{}\" {}; Kafka clients and sources that use topic \"{}\" must switch to it", table, where,
                             topic.replaced->topic));
  co_return results;
}

}  // namespace weir::engine
