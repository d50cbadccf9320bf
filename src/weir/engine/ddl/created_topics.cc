#include "weir/engine/ddl/change_steps.h"

#include <optional>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/weir_topics.h"
#include "weir/engine/table/table_topic.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/streams/dead_letter.h"

namespace weir::engine {
namespace {

constexpr Duration kTopicTimeMax = 30s;  // for creating a topic

// The topic of the table or sink that a statement creates.
std::optional<RowTopic> topic_of(const sql::Prepared& prepared) {
  if (const auto* const sink = std::get_if<sql::CreateSink>(&prepared.what); sink != nullptr && sink->sink.connector == nullptr)
    return RowTopic{.name = sink->sink.topic, .has_key = sink->sink.key.has_value(), .partitions = sink->partitions};
  const auto* const table = std::get_if<sql::CreateSource>(&prepared.what);
  if (table == nullptr || table->object->kind != sql::ObjectKind::kTable) return std::nullopt;
  return RowTopic{.name = table->source.topic,
                  .has_key = !table->source.key.empty(),
                  .keeps_all_rows = true,
                  .partitions = table->partitions};
}

// The topics that a statement creates unless they exist.
std::vector<RowTopic> topics_of(const sql::Prepared& prepared) {
  std::vector<RowTopic> topics;
  const sql::ObjectPtr object = sql::object_of(prepared);
  if (prepared.is_skipped || object == nullptr) return topics;
  if (std::optional<RowTopic> topic = topic_of(prepared)) topics.push_back(std::move(*topic));
  for (const std::string& name : {object->dead_letter_topic, object->late_topic}) {
    if (!name.empty()) topics.push_back({.name = name, .message_bytes_max = streams::kDeadLetterTopicMessageBytes});
  }
  return topics;
}

}  // namespace

Task<Result<void>> create_topics_of(EngineContext* context, const std::vector<sql::Prepared>* statements,
                                    std::vector<StatementResult>* results) {
  size_t reported = 0;
  for (const sql::Prepared& one : *statements) {
    if (!one.is_implicit) ++reported;
    for (RowTopic& topic : topics_of(one)) {
      if (is_sql_state_topic(topic.name))
        co_return fail(SqlState::kReservedName,
                       fmt::format("topic name \"{}\" is reserved for the state of SQL objects", topic.name));
      const client::Patience patience = context->patience(kTopicTimeMax);
      const Result<void> existing = co_await ensure_topic(&context->cluster, topic, patience);
      if (!existing) co_return fail(existing.error().within(fmt::format("\"{}\"", sql::object_of(one)->name)));
      const std::string warning = co_await retention_warning(&context->cluster, std::move(topic), patience);
      if (!one.is_implicit) append_warning((*results)[reported - 1].warnings, warning);
    }
  }
  co_return Result<void>();
}

}  // namespace weir::engine
