#include "weir/connect/cdc/table_history.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/codec/json_writer.h"
#include "weir/columnar/time/time_text.h"
#include "weir/connect/cdc/row_counts.h"

namespace weir::connect::cdc {
namespace {

TableHistory::ColumnType type_up_to_label(const ColumnVersion& column, int64_t last_label) {
  TableHistory::ColumnType type;
  for (const TypeMember& member : column.type_members) {
    if (member.label > last_label) continue;
    type.last_label = std::max(type.last_label, member.label);
    type.hash += member.hash;
  }
  return type;
}

streams::ColumnDigests inexact_columns(const TableHistory::InexactVersions& versions, const SourceTable& relation) {
  streams::ColumnDigests columns;
  for (const SourceTable::Column& column : relation.columns) {
    if (versions.columns.contains(column.name)) columns.add({column.name, column.type});
  }
  return columns;
}

}  // namespace

std::vector<size_t> TableHistory::observe_types(const CapturedTable& table) {
  const std::map<int64_t, ColumnType> before = std::exchange(types, {});
  std::vector<size_t> changed;
  for (size_t field = 0; field < table.columns.size(); ++field) {
    const ColumnVersion& column = table.columns[field];
    if (!column.type_members.empty()) types[column.number] = type_up_to_label(column, INT64_MAX);
    const auto known = before.find(column.number);
    if (known != before.end() && type_up_to_label(column, known->second.last_label).hash != known->second.hash)
      changed.push_back(field);
  }
  return changed;
}

void TableHistory::observe_progress(const CapturedTable& table, const TableProgress& progress, int64_t time_us) {
  const bool affects_rows =
      progress.has_outdated_rows || !progress.new_partitions.empty() || (progress.lacks_rows && !progress.is_first_snapshot);
  const bool was_outdated = std::exchange(is_outdated, affects_rows || !progress.outdated_columns.empty());
  if (!was_outdated && !is_outdated) return;
  undated.until_us = std::max(undated.until_us, time_us);
  if (table.is_keyless && !table.stop) undated.columns.emplace(kRowIdColumn);
  for (size_t field = 0; field < table.columns.size(); ++field) {
    if ((affects_rows && std::ranges::contains(table.format.key, field)) ||
        std::ranges::contains(progress.outdated_columns, table.columns[field].number))
      undated.columns.insert(table.format.fields[field].column.name);
  }
}

std::vector<streams::VersionWarning> TableHistory::version_warnings(const CapturedTable& table,
                                                                    const SourceTable& relation) const {
  if (undated.columns.empty() && reread.columns.empty()) return {};
  std::vector<streams::VersionWarning> warnings{
      {inexact_columns(undated, relation),
       fmt::format("table {} changed without events, so rows up to {} may match an outdated version; check their results, "
                   "and migrate with INSERT, UPDATE and DELETE to keep versions exact",
                   table.name.text(), columnar::iso_text(undated.until_us))},
      {inexact_columns(reread, relation),
       fmt::format("versions that begin up to {} may have later large (TOAST) values; check their results, and to prevent "
                   "more, run in PostgreSQL: ALTER TABLE {} REPLICA IDENTITY FULL",
                   columnar::iso_text(reread.until_us), table.name.quoted())}};
  std::erase_if(warnings, [](const streams::VersionWarning& warning) { return warning.columns.text.empty(); });
  return warnings;
}

Result<std::vector<TableHistory>> parse_table_histories(std::string_view text, const CapturePosition& position) {
  std::vector<TableHistory> histories(position.tables.size());
  StoredJson json(text);
  if (json["history"] == nullptr) return histories;
  for (const codec::JsonValue& stored : json.items(json["history"])) {
    const auto table = std::ranges::find(position.tables, json.text(stored.field("name")), &TableProgress::name);
    if (table == position.tables.end()) continue;
    TableHistory& history = histories[static_cast<size_t>(table - position.tables.begin())];
    for (const codec::JsonValue& type : json.items(stored.field("types")))
      history.types[json.integer(type.field("column"))] = {json.integer(type.field("label")), json.integer(type.field("hash"))};
    for (const auto& [name, versions] : {std::pair("undated", &history.undated), {"reread", &history.reread}}) {
      const codec::JsonValue* const field = stored.field(name);
      if (field == nullptr) continue;
      const std::vector<std::string> columns = json.texts(field->field("columns"));
      *versions = {{columns.begin(), columns.end()}, json.integer(field->field("until_us"))};
    }
  }
  if (json.is_valid()) return histories;
  return fail(ErrorCode::kMalformedFile, "the stored position has an invalid history; drop the source and create it again");
}

std::string with_table_histories(std::string text, const CapturePosition& position, const std::vector<TableHistory>& histories) {
  codec::JsonWriter json;
  json.begin_array();
  for (size_t i = 0; i < histories.size(); ++i) {
    const TableHistory& history = histories[i];
    if (history.types.empty() && history.undated.columns.empty() && history.reread.columns.empty()) continue;
    json.begin_object().field("name", position.tables[i].name).key("types").begin_array();
    for (const auto& [column, type] : history.types)
      json.begin_object().field("column", column).field("label", type.last_label).field("hash", type.hash).end_object();
    json.end_array();
    for (const auto& [name, versions] : {std::pair("undated", &history.undated), {"reread", &history.reread}}) {
      if (!versions->columns.empty())
        json.key(name).begin_object().field("until_us", versions->until_us).key("columns").array(versions->columns).end_object();
    }
    json.end_object();
  }
  text.insert(text.rfind('}'), ",\"history\":" + json.end_array().take());
  return text;
}

}  // namespace weir::connect::cdc
