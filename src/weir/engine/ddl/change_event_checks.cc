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
  std::optional<streams::EventColumns> old;
  if (request.previous != nullptr && !request.previous->relations.empty() &&
      request.previous->relations.front().name == relation.name)
    old = sql::event_columns_of(request.previous->relations.front());
  streams::EventColumns columns{now, {}};
  const Result<codec::JsonValue> event = codec::parse_json(columnar::unwrap_json(newest_event, {}));
  const codec::JsonValue* row = event ? event->field("after") : nullptr;
  // A deletion may have only the key, but REFRESH must still end the check of a dropped column.
  if (event && request.is_refresh && (row == nullptr || row->is_null())) row = event->field("before");
  for (size_t i = 0; row != nullptr && i < row->fields.size(); ++i) columns.names.push_back(row->fields[i].name);
  // Only REFRESH accepts that a column is missing. One that finds the same columns changes nothing.
  if (old && (!request.is_refresh || old->names == columns.names)) columns = *old;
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
