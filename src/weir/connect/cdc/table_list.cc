#include "weir/connect/cdc/table_list.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/text.h"

namespace weir::connect::cdc {
namespace {

using postgres::TableName;

constexpr size_t kNamedMatchesMax = 5;

const SourceTable* relation_with_topic(const std::vector<SourceTable>& declared, const std::string& topic) {
  const auto found = std::ranges::find(declared, topic, &SourceTable::topic);
  return found == declared.end() ? nullptr : &*found;
}

}  // namespace

std::string topic_of(const CaptureSettings& settings, const TableName& table) {
  return topic_name_of(settings.source + "." + table.text());
}

Result<std::vector<ListedTable>> name_relations(const CaptureSettings& settings, const std::vector<TableName>& selected,
                                                const std::vector<SourceTable>& declared) {
  if (selected.empty()) {
    return fail(SqlState::kUndefinedTable, fmt::format("no table of database {} matches the option tables", settings.database));
  }
  std::vector<ListedTable> tables;
  std::set<std::string> taken;
  for (const TableName& name : selected) {
    const SourceTable* const relation = relation_with_topic(declared, topic_of(settings, name));
    tables.push_back({.name = name, .relation = relation != nullptr ? relation->name : "", .declared = relation});
    taken.insert(tables.back().relation);
  }
  for (ListedTable& table : tables) {
    if (table.declared != nullptr) continue;
    const auto folded = [&](const std::string& name) { return settings.folds_names ? ascii_lower(name) : name; };
    table.relation = folded(table.name.name);
    if (taken.contains(table.relation)) table.relation = folded(table.name.schema) + "_" + table.relation;
    if (taken.insert(table.relation).second) continue;
    return fail(
        SqlState::kDuplicateTable,
        fmt::format("the name of table {} conflicts with that of another table; use a source for each", table.name.text()));
  }
  return tables;
}

std::vector<ListedTable> tables_of_relations(const CaptureSettings& settings, std::vector<TableName> selected,
                                             const CapturePosition& position, const std::vector<SourceTable>& declared) {
  for (const TableProgress& progress : position.tables) {
    if (const auto names = postgres::parse_table_names(progress.name)) selected.push_back(names->front());
  }
  std::map<std::string, TableName> by_topic;
  for (const TableName& name : selected) by_topic.emplace(topic_of(settings, name), name);
  std::vector<ListedTable> tables;
  for (const SourceTable& relation : declared) {
    // Only the topic has the name of a table that matched a pattern, and was dropped before the source started.
    const std::string rest = relation.topic.substr(relation.topic.find('.') + 1);
    by_topic.emplace(relation.topic, TableName{rest.substr(0, rest.find('.')), rest.substr(rest.find('.') + 1)});
    tables.push_back({.name = by_topic[relation.topic], .relation = relation.name, .declared = &relation, .is_running = true});
  }
  return tables;
}

std::string new_matches_warning(const CaptureSettings& settings, const std::vector<TableName>& selected,
                                const std::vector<ListedTable>& captured) {
  std::string names;
  size_t count = 0;
  for (const TableName& name : selected) {
    if (std::ranges::find(captured, name, &ListedTable::name) != captured.end()) continue;
    if (++count <= kNamedMatchesMax) names += (names.empty() ? "" : ", ") + name.text();
  }
  if (count == 0) return "";
  if (count > kNamedMatchesMax) names += fmt::format(" and {} more", count - kNamedMatchesMax);
  return fmt::format(
      "new tables match a pattern but are not captured: {}; run ALTER SOURCE {} REFRESH, or list them in exclude_tables", names,
      settings.source);
}

}  // namespace weir::connect::cdc
