#include "weir/engine/catalog/output_effects.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::engine {

bool has_same_target(const DataflowDefinition& old, const DataflowDefinition& next) {
  // Another URL may still lead to the same table.
  return target_name_of(old) == target_name_of(next);
}

ObjectChange::Effect effect_of(const DataflowDefinition& old, const DataflowDefinition* rebuilt) {
  using Effect = ObjectChange::Effect;
  const DataflowDefinition& next = rebuilt == nullptr ? old : *rebuilt;
  if (next.is_alert()) return Effect::kMayNotify;
  const auto* const sink = std::get_if<streams::SinkDefinition>(&next.definition);
  if (sink == nullptr || sink->writes_dead_letters || !has_same_target(old, next)) return Effect::kNone;
  if (const streams::ConnectorSinkDefinition* const connector = next.connector(); connector != nullptr && rebuilt != nullptr) {
    const std::string_view existing_rows = connector_option_value(connector->options, "existing_rows");
    const std::string_view if_exists = connector_option_value(connector->options, "if_exists");
    if (existing_rows == "delete" || if_exists == "replace") return Effect::kOverwritesRows;
    if (connector->can_resume && old.connector()->can_resume) return Effect::kNone;
    const bool appends =
        connector->is_append_only && (!connector->stores_progress() || existing_rows == "keep" || if_exists == "append");
    return appends ? Effect::kRepeatsRecords : Effect::kOverwritesRows;
  }
  if (sink->connector != nullptr ? !sink->connector->is_append_only : sink->key.has_value()) return Effect::kOverwritesRows;
  const auto starts_at_end = [](const streams::SourceDefinition& source) { return source.range.starts_at_log_end; };
  return next.views.empty() && std::ranges::all_of(next.sources, starts_at_end) ? Effect::kNone : Effect::kRepeatsRecords;
}

std::string target_name_of(const DataflowDefinition& output) {
  const auto* const sink = std::get_if<streams::SinkDefinition>(&output.definition);
  if (sink == nullptr) return "";
  if (sink->connector == nullptr) return fmt::format("topic \"{}\"", sink->topic);
  if (!sink->connector->stores_progress()) {
    const std::string_view url = connector_option_value(sink->connector->options, "url");
    return fmt::format("URL \"{}\"", url.substr(0, url.find('?')));
  }
  const std::string_view table = connector_option_value(sink->connector->options, "table");
  return fmt::format("table \"{}\"", table.empty() ? std::string_view(output.name) : table);
}

}  // namespace weir::engine
