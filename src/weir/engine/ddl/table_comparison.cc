#include "weir/engine/ddl/table_comparison.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/engine/query_error.h"
#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/prepare.h"
#include "weir/sql/stored_columns.h"

namespace weir::engine {
namespace {

bool has_same_format(const BoundTable& old, const BoundTable& next) {
  return streams::format_text(old.source.format.get()) == streams::format_text(next.source.format.get());
}

// The fields that a new column must not take.
std::vector<std::string> taken_fields_of(const sql::TableText& next, const sql::TableText& known, const TopicNotes& notes) {
  std::vector<std::string> taken;
  for (const auto& [field, unused] : notes.all(TableTopic::Fact::kDroppedField)) taken.push_back(field);
  for (const sql::ColumnDeclaration& old : known.columns()) {
    if (old.field && next.column(old.name.text) != nullptr) taken.push_back(old.field->text);
  }
  return taken;
}

std::string declared_column_name(const std::string& declaration) { return sql::tokens_of(declaration).front().text; }

}  // namespace

sql::TableText with_omitted_columns(const std::string& definition, const TopicNotes& notes) {
  sql::TableText known(definition);
  for (const auto& [field, declaration] : notes.all(TableTopic::Fact::kOmittedColumn)) {
    if (known.column(declared_column_name(declaration)) == nullptr && known.column_of_field(field) == nullptr)
      known.add(declaration);
  }
  return known;
}

std::vector<std::string> assign_fields(sql::TableText& next, const sql::TableText& known, const TopicNotes& notes) {
  const std::vector<std::string> taken = taken_fields_of(next, known, notes);
  std::vector<std::string> used = taken;
  for (const sql::TableText* const table : {&std::as_const(next), &known}) {
    for (const sql::ColumnDeclaration& column : table->columns()) used.push_back(sql::field_name_of(column));
  }
  std::map<std::string, std::string> clauses;
  std::vector<std::string> displaced;
  for (const sql::ColumnDeclaration& column : next.columns()) {
    if (column.field) continue;
    const std::string& name = column.name.text;
    const sql::ColumnDeclaration* const old = known.column(name);
    std::string field = old != nullptr ? sql::field_name_of(*old) : name;
    if (old == nullptr && sql::unused_field_name(name, taken) != name) {
      field = used.emplace_back(sql::unused_field_name(name, used));
      displaced.push_back(name);
    }
    if (field != name) clauses[name] = " FROM FIELD " + sql::print_string(field);
  }
  next.append_clauses(clauses);
  return displaced;
}

Result<void> assign_missing_values(sql::TableText& next, const sql::TableText& known, const TopicNotes& notes,
                                   const sql::SourceText& request) {
  if (next.option("format").value_or("json") != "json") return {};
  const sql::SourceText text(next.text(), nullptr, request.now(), request.user());
  std::map<std::string, std::string> clauses;
  for (sql::ColumnDeclaration column : next.columns()) {
    if (column.is_added) continue;
    const TableTopic* const noted = notes.find(TableTopic::Fact::kMissingValue, sql::field_name_of(column));
    const sql::ColumnDeclaration* const old = known.column_of_field(sql::field_name_of(column));
    // Dataflows that are older than the column keep their state only as long as it is marked as added.
    if (old != nullptr && old->is_added) clauses[column.name.text] = " WHEN MISSING NULL";
    if (noted == nullptr && (old != nullptr || known.columns().empty())) continue;
    if (noted != nullptr) column.default_text = sql::print_string(noted->value);
    const Result<std::optional<std::string>> value = sql::value_for_existing_rows(text, column);
    if (!value && noted == nullptr) return fail(value.error());
    if (!value) {
      return fail(query_error(
          SqlState::kDatatypeMismatch,
          fmt::format("column \"{}\" cannot hold the value that an earlier definition gave to the existing rows of topic \"{}\"",
                      column.name.text, notes.topic()),
          "Add WHEN MISSING 'value' or WHEN MISSING NULL to the column, or keep its type and convert it with ALTER TABLE."));
    }
    if (*value) clauses[column.name.text] = " WHEN MISSING " + sql::print_string(noted != nullptr ? noted->value : **value);
  }
  next.append_clauses(clauses);
  return {};
}

std::vector<std::string> note_omitted_columns(const sql::TableText& old, const sql::TableText& next, TopicNotes& notes) {
  std::vector<std::string> names;
  for (const sql::ColumnDeclaration& column : old.columns()) {
    if (next.column_of_field(sql::field_name_of(column)) != nullptr || old.is_key(column.name.text)) continue;
    notes.set(TableTopic::Fact::kOmittedColumn, sql::field_name_of(column), old.text(column.at));
    names.push_back(column.name.text);
  }
  return names;
}

void note_present_columns(const sql::TableText& next, TopicNotes& notes) {
  using Fact = TableTopic::Fact;
  for (const auto& [field, declaration] : notes.all(Fact::kOmittedColumn)) {
    if (next.column(declared_column_name(declaration)) == nullptr && next.column_of_field(field) == nullptr) continue;
    notes.erase(Fact::kOmittedColumn, field);
    notes.set(Fact::kDroppedField, field);
  }
  for (const auto& [field, unused] : notes.all(Fact::kDroppedField)) {
    if (next.column_of_field(field) != nullptr) notes.erase(Fact::kDroppedField, field);
  }
}

Result<BoundTable> BoundTable::of(const std::string& statement) {
  sql::Catalog alone;
  WEIR_TRY(const std::vector<sql::Prepared> prepared, sql::prepare(statement, alone));
  const auto* const table = prepared.empty() ? nullptr : std::get_if<sql::CreateSource>(&prepared.front().what);
  if (table == nullptr) return fail(ErrorCode::kMalformedFile, "the stored definition of the table is missing");
  return BoundTable{sql::TableText(statement), table->source};
}

bool has_same_columns(const BoundTable& old, const BoundTable& next) {
  const auto is_same = [&](const sql::ColumnDeclaration& a, const sql::ColumnDeclaration& b) {
    return a.name.text == b.name.text && a.default_text == b.default_text &&
           (a.is_not_null == b.is_not_null || old.text.is_key(a.name.text));
  };
  constexpr auto kType = &columnar::Field::type;
  return std::ranges::equal(old.text.columns(), next.text.columns(), is_same) &&
         std::ranges::equal(old.source.schema->fields, next.source.schema->fields, {}, kType, kType) &&
         old.source.key == next.source.key && old.source.time_column == next.source.time_column &&
         old.source.delay_us == next.source.delay_us && has_same_format(old, next);
}

bool has_same_key(const BoundTable& old, const BoundTable& next) {
  return std::ranges::equal(old.source.key, next.source.key, [&](size_t old_column, size_t next_column) {
    const columnar::Field& a = old.source.schema->fields[old_column];
    const columnar::Field& b = next.source.schema->fields[next_column];
    // The key of a single column does not contain its name.
    const bool is_renamed = old.source.key.size() == 1 && old.text.syntax().key.size() == next.text.syntax().key.size() &&
                            old.source.format == nullptr && old.text.column_of_field(b.name) == nullptr &&
                            next.text.column_of_field(a.name) == nullptr;
    const bool is_same_field = a.name == b.name || (old.source.key.size() == 1 && equals_ignore_case(a.name, b.name));
    // The values of a narrower type are checked like those of other columns.
    return (sql::is_wider_type(a.type, b.type, true) && (is_same_field || is_renamed)) ||
           (sql::is_wider_type(b.type, a.type, true) && is_same_field);
  });
}

std::vector<ColumnPair> columns_in_doubt(const BoundTable& old, const BoundTable& next) {
  const bool has_same_layout = has_same_format(old, next) &&
                               (sql::has_optional_fields(next.source.format.get()) || *old.source.schema == *next.source.schema);
  std::vector<ColumnPair> pairs;
  for (size_t i = 0; i < next.text.columns().size(); ++i) {
    const columnar::Field& field = next.source.schema->fields[i];
    const sql::ColumnDeclaration* const before = old.text.column_of_field(field.name);
    if (before == nullptr) continue;
    const auto position = static_cast<size_t>(before - old.text.columns().data());
    const bool becomes_key = old.source.key.empty() && std::ranges::count(next.source.key, i) > 0;
    if (!has_same_layout || becomes_key || !sql::is_wider_type(old.source.schema->fields[position].type, field.type, false))
      pairs.push_back({position, i});
  }
  return pairs;
}

}  // namespace weir::engine
