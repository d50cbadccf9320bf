#include "weir/connect/cdc/position.h"

#include <algorithm>

namespace weir::connect::cdc {
namespace {

// Fields with their usual values are omitted.
void write_completeness(codec::JsonWriter& json, const TableProgress& table) {
  if (table.lacks_rows != table.is_snapshotting) json.field("lacks_rows", table.lacks_rows);
  if (table.is_first_snapshot) json.field("first_snapshot", true);
  if (table.has_outdated_rows) json.field("outdated_rows", true);
  if (!table.outdated_columns.empty()) json.key("outdated_columns").array(table.outdated_columns);
  if (!table.new_partitions.empty()) json.key("new_partitions").array(table.new_partitions);
  if (!table.definition) return;
  const DefinitionSummary& seen = *table.definition;
  json.key("definition").begin_array().value(seen.rows).value(seen.file).value(seen.last_column).value(seen.columns);
  json.array(seen.xmins).array(seen.text_columns).array(seen.omitted_columns);
  json.value(seen.partition_count).value(seen.partitions).value(seen.key_constraint).end_array();
}

void read_completeness(StoredJson& json, const codec::JsonValue& stored, TableProgress& table) {
  const auto flag_or = [&](std::string_view name, bool usual) {
    return stored.field(name) == nullptr ? usual : json.flag(stored.field(name));
  };
  table.lacks_rows = flag_or("lacks_rows", table.is_snapshotting);
  table.is_first_snapshot = flag_or("first_snapshot", false);
  table.has_outdated_rows = flag_or("outdated_rows", false);
  if (const codec::JsonValue* columns = stored.field("outdated_columns")) table.outdated_columns = json.integers(columns);
  if (const codec::JsonValue* partitions = stored.field("new_partitions")) table.new_partitions = json.integers(partitions);
  if (stored.field("definition") == nullptr) return;
  const std::vector<codec::JsonValue>& seen = json.items(stored.field("definition"));
  const auto item = [&](size_t index) { return index < seen.size() ? &seen[index] : nullptr; };
  table.definition = {.rows = json.integer(item(0)),
                      .file = json.integer(item(1)),
                      .last_column = json.integer(item(2)),
                      .columns = json.integer(item(3)),
                      .xmins = json.integers(item(4)),
                      .text_columns = json.integers(item(5)),
                      .omitted_columns = json.integers(item(6)),
                      .partition_count = json.integer(item(7)),
                      .partitions = json.integer(item(8)),
                      .key_constraint = json.integer(item(9))};
}

void write_excluded_columns(codec::JsonWriter& json, const TableProgress& table) {
  if (table.may_be_replaced) json.field("replaced", true);
  if (!table.renamed_exclusions.empty()) {
    json.key("renamed_exclusions").begin_array();
    for (const auto& [name, excluded] : table.renamed_exclusions)
      json.begin_object().field("name", name).field("was", excluded).end_object();
    json.end_array();
  }
  if (table.excluded.empty()) return;
  json.field("excluded_from", table.excluded_from).key("excluded").begin_array();
  for (const NumberedColumn& column : table.excluded)
    json.begin_object().field("number", column.number).field("name", column.name).end_object();
  json.end_array();
}

void read_excluded_columns(StoredJson& json, const codec::JsonValue& stored, TableProgress& table) {
  if (const codec::JsonValue* replaced = stored.field("replaced")) table.may_be_replaced = json.flag(replaced);
  if (const codec::JsonValue* renamed = stored.field("renamed_exclusions")) {
    for (const codec::JsonValue& column : json.items(renamed))
      table.renamed_exclusions[json.text(column.field("name"))] = json.text(column.field("was"));
  }
  if (stored.field("excluded") == nullptr) return;
  table.excluded_from = json.integer(stored.field("excluded_from"));
  for (const codec::JsonValue& column : json.items(stored.field("excluded")))
    table.excluded.push_back({json.integer(column.field("number"), 1), json.text(column.field("name"))});
}

}  // namespace

const NumberedColumn* find_column(const std::vector<NumberedColumn>& columns, int64_t number) {
  const auto found = std::ranges::find(columns, number, &NumberedColumn::number);
  return found == columns.end() ? nullptr : &*found;
}

void write_tables(codec::JsonWriter& json, const CapturePosition& position, uint64_t lsn) {
  json.field("valid_from_us", position.valid_from_us).key("tables").begin_array();
  for (const TableProgress& table : position.tables) {
    json.begin_object().field("name", table.name).field("fingerprint", table.fingerprint).field("generation", table.generation);
    json.field("key_format", table.key_format);
    json.field("snapshot", table.is_snapshotting).key("cursor").array(table.cursor);
    json.field("older_rows", table.has_older_rows).field("cleanup", table.is_cleanup_due);
    if (table.reread_lsn > lsn) json.field("reread_lsn", table.reread_lsn);
    if (table.has_unfit_values) json.field("unfit_values", true);
    if (table.partial_rows > 0) json.field("partial_rows", table.partial_rows);
    write_excluded_columns(json, table);
    write_completeness(json, table);
    json.end_object();
  }
  json.end_array();
}

void read_tables(StoredJson& json, CapturePosition& position) {
  if (json["valid_from_us"] != nullptr) position.valid_from_us = json.integer(json["valid_from_us"], 0, INT64_MAX);
  for (const codec::JsonValue& table : json.items(json["tables"])) {
    position.tables.push_back({.name = json.text(table.field("name")),
                               .fingerprint = json.integer(table.field("fingerprint")),
                               .key_format = json.text(table.field("key_format")),
                               .generation = json.integer(table.field("generation")),
                               .is_snapshotting = json.flag(table.field("snapshot")),
                               .cursor = json.texts(table.field("cursor")),
                               .has_older_rows = json.flag(table.field("older_rows")),
                               .is_cleanup_due = json.flag(table.field("cleanup"))});
    if (const codec::JsonValue* lsn = table.field("reread_lsn"))
      position.tables.back().reread_lsn = static_cast<uint64_t>(json.integer(lsn, 0, INT64_MAX));
    if (const codec::JsonValue* unfit = table.field("unfit_values")) position.tables.back().has_unfit_values = json.flag(unfit);
    if (const codec::JsonValue* rows = table.field("partial_rows")) position.tables.back().partial_rows = json.integer(rows);
    read_excluded_columns(json, table, position.tables.back());
    read_completeness(json, table, position.tables.back());
  }
}

}  // namespace weir::connect::cdc
