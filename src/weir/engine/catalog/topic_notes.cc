#include "weir/engine/catalog/topic_notes.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/table_text.h"

namespace weir::engine {

const TableTopic* TopicNotes::find(Fact fact, std::string_view column) const {
  const auto found = std::ranges::find_if(
      entries_, [&](const TableTopic& one) { return one.fact == fact && one.name == topic_ && one.column == column; });
  return found == entries_.end() ? nullptr : &*found;
}

std::map<std::string, std::string> TopicNotes::all(Fact fact) const {
  std::map<std::string, std::string> values;
  for (const TableTopic& one : entries_) {
    if (one.fact == fact && one.name == topic_) values.emplace(one.column, one.value);
  }
  return values;
}

void TopicNotes::set(Fact fact, const std::string& column, const std::string& value) {
  if (const TableTopic* const old = find(fact, column); old != nullptr && old->value == value) return;
  erase(fact, column);
  entries_.push_back({topic_, false, fact, column, value});
}

void TopicNotes::erase(Fact fact, std::string_view column) {
  std::erase_if(entries_, [&](const TableTopic& one) { return one.fact == fact && one.name == topic_ && one.column == column; });
}

void TopicNotes::check_id(const Uuid& id) {
  const TableTopic* const noted = find(Fact::kTopicId);
  if (noted == nullptr || noted->value == fmt::format("{}", id)) return;
  std::erase_if(entries_, [&](const TableTopic& one) { return one.name == topic_ && !one.is_generated; });
}

void TopicNotes::forget_records() {
  std::erase_if(entries_, [&](const TableTopic& one) {
    return one.name == topic_ && one.fact != Fact::kCreated && one.fact != Fact::kMovedFrom && one.fact != Fact::kOfCopy;
  });
}

void TopicNotes::note_missing_values(const sql::TableText& table) {
  for (const sql::ColumnDeclaration& column : table.columns()) {
    const std::string& field = sql::field_name_of(column);
    column.missing ? set(Fact::kMissingValue, field, column.missing->text) : erase(Fact::kMissingValue, field);
  }
}

void TopicNotes::note_move(const std::string& table, const std::string& next, bool keeps_rows) {
  const TableTopic* const created = find(Fact::kCreated);
  // Rows that would have outlived their table still do.
  const bool is_temporary = !keeps_rows || (created != nullptr && created->is_generated);
  const bool is_copy = !all(Fact::kMovedFrom).empty();
  for (TableTopic& one : entries_) {
    if (one.name != topic_) continue;
    if (one.fact == Fact::kCreated && is_copy) one.is_generated = true;
    if (one.fact == Fact::kMovedFrom) one.name = next;
  }
  set(Fact::kTruncated);
  entries_.push_back({next, is_temporary});
  if (keeps_rows) entries_.push_back({next, false, Fact::kMovedFrom, table, topic_});
}

std::multimap<std::string, std::string> former_fields_of(const std::vector<TableTopic>& entries) {
  std::multimap<std::string, std::string> fields;
  for (const TableTopic& one : entries) {
    if (one.fact == TableTopic::Fact::kOmittedColumn || one.fact == TableTopic::Fact::kDroppedField)
      fields.emplace(one.name, one.column);
  }
  return fields;
}

}  // namespace weir::engine
