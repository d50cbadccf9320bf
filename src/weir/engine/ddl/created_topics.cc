#include "weir/base/node_state_topics.h"
#include "weir/engine/ddl/change_steps.h"

#include <optional>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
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
  const size_t bytes_max = streams::kDeadLetterTopicMessageBytes;
  if (!object->dead_letter_topic.empty())
    topics.push_back({.name = object->dead_letter_topic, .keeps_all_rows = true, .message_bytes_max = bytes_max});
  if (!object->late_topic.empty()) topics.push_back({.name = object->late_topic, .message_bytes_max = bytes_max});
  return topics;
}

}  // namespace

Task<Result<void>> create_topics_of(EngineContext* context, const std::vector<sql::Prepared>* statements,
                                    std::vector<StatementResult>* results) {
  size_t reported = 0;
  for (const sql::Prepared& one : *statements) {
    if (!one.is_implicit) ++reported;
    for (RowTopic& topic : topics_of(one)) {
      if (is_node_state_topic(topic.name))
        co_return fail(SqlState::kReservedName,
                       fmt::format("topic name \"{}\" is reserved for the state of SQL objects", topic.name));
      const client::Patience patience = context->patience(kTopicTimeMax);
      const Result<void> existing = co_await ensure_topic(&context->cluster, topic, patience);
      if (!existing) co_return fail(existing.error().within(fmt::format("\"{}\"", sql::object_of(one)->name)));
      if (topic.name == sql::object_of(one)->dead_letter_topic) {
        // A user may be allowed to write the topic, but not to alter it.
        (void)co_await disable_default_retention(&context->cluster, topic.name, patience);
        continue;
      }
      const std::string warning = co_await retention_warning(&context->cluster, std::move(topic), patience);
      if (!one.is_implicit) append_warning((*results)[reported - 1].warnings, warning);
    }
  }
  co_return Result<void>();
}

}  // namespace weir::engine
