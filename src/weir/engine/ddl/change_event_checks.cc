#include "weir/engine/ddl/change_event_checks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/client/admin.h"
#include "weir/codec/json.h"
#include "weir/columnar/json/json_envelope.h"
#include "weir/sql/binder/statement/derived_columns.h"

namespace weir::engine {

void note_event_columns(const sql::ResolveRequest& request, std::string_view newest_event, TimestampMs now,
                        sql::ResolvedRelation& relation) {
  streams::EventColumns columns{now, {}};
  const Result<codec::JsonValue> event = codec::parse_json(columnar::unwrap_json(newest_event, {}));
  for (const char* const part : {"after", "before"}) {
    const codec::JsonValue* const row = event ? event->field(part) : nullptr;
    if (row == nullptr || !columns.names.empty()) continue;
    for (const codec::JsonField& field : row->fields) columns.names.push_back(field.name);
  }
  // A REFRESH that finds the same columns changes nothing.
  if (request.is_refresh && request.previous != nullptr && !request.previous->relations.empty()) {
    const std::optional<streams::EventColumns> old = sql::event_columns_of(request.previous->relations.front());
    if (old && old->names == columns.names) columns.since_ms = old->since_ms;
  }
  sql::set_event_columns(columns, relation);
}

Task<void> add_change_topic_warnings(client::Cluster* cluster, std::string topic, sql::ResolvedRelation* relation,
                                     client::Patience patience) {
  std::vector<std::string> names{topic.substr(0, topic.find('.')) + ".transaction"};
  const auto markers = co_await cluster->refresh(std::move(names), patience);
  if (markers && !markers->empty())
    sql::add_column_warning(
        *relation, fmt::format("topic \"{}\" is not used, so views can show a part of a transaction", markers->front()->name));
  client::Admin admin(*cluster);
  const client::Resource resource{client::ResourceType::kTopic, topic};
  const auto configs = co_await admin.describe_configs(resource, patience);
  if (!configs) co_return;
  const auto value = [&](std::string_view name) {
    const auto found = std::ranges::find(*configs, name, &client::ConfigEntry::name);
    return found == configs->end() ? "" : found->value.value_or("");
  };
  if (!value("cleanup.policy").contains("delete") || (value("retention.ms") == "-1" && value("retention.bytes") == "-1"))
    co_return;
  sql::add_column_warning(
      *relation,
      fmt::format("the retention of topic \"{0}\" deletes the events of rows that do not change, so queries and new views "
                  "will lack those rows. Run: weir config set topic {0} cleanup.policy=compact",
                  topic));
}

}  // namespace weir::engine
