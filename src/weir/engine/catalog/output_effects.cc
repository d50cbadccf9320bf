#include "weir/engine/catalog/output_effects.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/http/url.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::engine {
namespace {

std::set<std::string> receivers_of(const DataflowDefinition& output) {
  std::set<std::string> receivers;
  for (const alert::Notification& notification : std::get<alert::Definition>(output.definition).notifications) {
    for (const alert::Notification::Argument& argument : notification.arguments) {
      if (argument.name == "to" || argument.name == "url") receivers.insert(argument.text);
    }
  }
  return receivers;
}

}  // namespace

bool writes_to_its_topic(const sql::Object& object) {
  return object.kind == sql::ObjectKind::kSink || object.source_connector != nullptr || !object.parent.empty();
}

std::string target_stem(const DataflowDefinition& sink) {
  const streams::ConnectorSinkDefinition& connector = *sink.connector();
  if (!connector.stores_progress()) {
    const std::string path = http::Url::parse(connector.options.value_of("url")).value_or(http::Url()).target;
    return path.substr(0, path.find('?'));
  }
  const std::string_view table =
      connector.options.value_of("table").empty() ? std::string_view(sink.name) : connector.options.value_of("table");
  std::string stem = ascii_lower(table.substr(table.rfind('.') + 1));
  std::erase(stem, '"');
  return stem;
}

bool has_same_target(const DataflowDefinition& old, const DataflowDefinition& next) {
  // Another URL may still lead to the same table.
  return target_name_of(old) == target_name_of(next);
}

bool may_have_same_target(const DataflowDefinition& old, const DataflowDefinition& next) {
  if (has_same_target(old, next)) return true;
  if (old.connector() == nullptr || has_other_connector(old, next)) return false;
  const auto is_service = [](const DataflowDefinition& sink) {
    return !sink.connector()->stores_progress() && !sink.connector()->writes_documents();
  };
  return (is_service(old) && is_service(next)) || target_stem(old) == target_stem(next);
}

bool has_other_connector(const DataflowDefinition& old, const DataflowDefinition& next) {
  if (old.connector() == nullptr) return false;
  return next.connector() == nullptr || old.connector()->options.connector.value != next.connector()->options.connector.value;
}

bool has_other_location(const DataflowDefinition& old, const DataflowDefinition& next) {
  if (old.connector() == nullptr || next.connector() == nullptr) return false;
  const std::string from = old.connector()->location_text();
  const std::string to = next.connector()->location_text();
  return !from.empty() && !to.empty() && from != to;
}

bool notifies_old_rows(const DataflowDefinition& output) {
  const auto* const alert = std::get_if<alert::Definition>(&output.definition);
  return alert != nullptr && !alert->notifications.empty() && alert->notifies_existing && !alert->skips_history;
}

bool has_common_receiver(const DataflowDefinition& one, const DataflowDefinition& other) {
  const std::set<std::string> known = receivers_of(one);
  return std::ranges::any_of(receivers_of(other), [&](const std::string& receiver) { return known.contains(receiver); });
}

ObjectChange::Effect effect_of(const DataflowDefinition& old, const DataflowDefinition* rebuilt) {
  using Effect = ObjectChange::Effect;
  const DataflowDefinition& next = rebuilt == nullptr ? old : *rebuilt;
  if (next.is_alert()) return Effect::kMayNotify;
  const auto* const sink = std::get_if<streams::SinkDefinition>(&next.definition);
  if (sink == nullptr || sink->writes_dead_letters || !may_have_same_target(old, next)) return Effect::kNone;
  // A key replaces no record that was appended without one.
  const bool is_to_table = old.connector() != nullptr && old.connector()->stores_progress();
  if (rebuilt != nullptr && !is_to_table && appends_records(old) && !appends_records(next)) return Effect::kRepeatsRecords;
  if (const streams::ConnectorSinkDefinition* const connector = next.connector(); connector != nullptr && rebuilt != nullptr) {
    const std::string_view existing_rows = connector->options.value_of("existing_rows");
    const std::string_view if_exists = connector->options.value_of("if_exists");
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
    const std::string_view url = sink->connector->options.value_of("url");
    return fmt::format("URL \"{}\"", url.substr(0, url.find('?')));
  }
  const std::string_view table = sink->connector->options.value_of("table");
  return fmt::format("table \"{}\"", table.empty() ? std::string_view(output.name) : table);
}

}  // namespace weir::engine
