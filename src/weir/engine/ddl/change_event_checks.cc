#include "weir/engine/ddl/change_event_checks.h"

#include <fmt/core.h>

#include "weir/codec/json.h"
#include "weir/columnar/json/json_envelope.h"
#include "weir/engine/topic_configs.h"
#include "weir/streams/decode/debezium_json.h"
#include "weir/streams/decode/json_members.h"
#include "weir/streams/decode/schema_columns.h"

namespace weir::engine {
namespace {

// From the latest schema of a subject, or else from the newest record. Nullopt if the topic has no change events.
std::optional<streams::EventColumns> newest_event_columns(const sql::ResolveRequest& request, const sql::TopicSchemas& schemas) {
  streams::EventColumns columns;
  if (request.format->value.kind != streams::FormatKind::kDebezium) {
    if (schemas.value.latest == nullptr) return std::nullopt;
    const auto derived = streams::columns_of_schema(*schemas.value.latest, request.format->value.message, "", true, nullptr);
    if (!derived || !derived->is_change_event) return std::nullopt;
    for (const streams::SchemaColumn& column : derived->columns) columns.names.push_back(column.field.column);
  }
  const std::string_view event = columnar::unwrap_json(schemas.event_value, {});
  columns.has_keys = !schemas.event_key.empty();
  columns.has_envelopes = streams::is_event_envelope(event);
  columns.awaits_transactions = !request.is_refresh && streams::json_member(event, "transaction").empty();
  std::string_view row = columns.has_envelopes ? streams::json_member(event, "after") : event;
  // A deletion may have only the key, but REFRESH must still end the check of a dropped column.
  if (request.is_refresh && row.empty()) row = streams::json_member(event, "before");
  const Result<codec::JsonValue> parsed = codec::parse_json(row);
  for (size_t i = 0; parsed && i < parsed->fields.size(); ++i) columns.names.push_back(parsed->fields[i].name);
  return columns;
}

}  // namespace

Task<void> note_change_events(EngineContext* context, const sql::ResolveRequest* request, const sql::TopicSchemas* schemas,
                              sql::ResolvedRelation* relation, client::Patience patience) {
  std::optional<streams::EventColumns> columns = newest_event_columns(*request, *schemas);
  if (!columns) co_return;
  columns->since_ms = context->env.clock.wall_ms();
  std::optional<streams::EventColumns> old;
  if (request->previous != nullptr && !request->previous->relations.empty() &&
      request->previous->relations.front().name == relation->name)
    old = sql::event_columns_of(request->previous->relations.front());
  if (old && !old->has_keys) columns->has_keys = false;  // a bad record must not make a source without a key invalid
  // Only REFRESH accepts that a column is missing. One that finds the same columns changes nothing.
  if (old && (!request->is_refresh || old->names == columns->names)) {
    columns->since_ms = old->since_ms;
    columns->names = old->names;
  }
  const std::string& topic = request->topics.front();
  std::vector<std::string> names{topic.substr(0, topic.find('.')) + ".transaction"};
  const auto markers = co_await context->cluster.refresh(std::move(names), patience);
  if (!markers && old) columns->transaction_topic = old->transaction_topic;
  if (markers && !markers->empty() && markers->front()->partitions.size() == 1 && markers->front()->name != topic)
    columns->transaction_topic = markers->front()->name;
  sql::set_event_columns(*columns, *relation);
  const auto configs = co_await read_topic_configs(&context->cluster, topic, patience);
  if (!configs || !configs->deletes_records()) co_return;
  sql::add_column_warning(
      *relation,
      fmt::format(
          "the retention of topic \"{0}\" will delete the events of rows that do not change; queries and new views "
          "then fail. Run: weir config set topic {0} {1}",
          topic,
          !schemas->event_value.empty() && !columns->has_keys ? "retention.ms=-1 retention.bytes=-1" : "cleanup.policy=compact"));
}

}  // namespace weir::engine
