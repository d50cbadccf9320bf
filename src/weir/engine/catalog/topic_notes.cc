#include "weir/engine/catalog/topic_notes.h"

#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"

namespace weir::engine {
namespace {

std::vector<sql::ColumnDeclaration> column_declarations_of(const sql::Object& table) {
  const auto parsed = sql::parse_first_statement(sql::SourceText(table.text));
  const auto* const create = parsed && *parsed ? std::get_if<sql::CreateTableStatement>(&(*parsed)->what) : nullptr;
  return create != nullptr ? create->columns : std::vector<sql::ColumnDeclaration>();
}

size_t declaration_end(std::string_view statement, const sql::ColumnDeclaration& column) {
  size_t end = 0;
  int depth = 0;
  for (const sql::Token& token : sql::tokens_of(statement)) {
    if (token.at.begin < column.name.at.begin) continue;
    if (depth == 0 && (token.is_symbol(",") || token.is_symbol(")"))) break;
    if (token.is_symbol("(") || token.is_symbol("[")) ++depth;
    if (token.is_symbol(")") || token.is_symbol("]")) --depth;
    end = token.at.end;
  }
  return end;
}

}  // namespace

TopicNotes notes_of_topic(const std::vector<TableTopic>& entries, std::string_view topic) {
  TopicNotes notes;
  for (const TableTopic& entry : entries) {
    if (entry.name != topic) continue;
    if (entry.fact == TableTopic::Fact::kTruncated) notes.is_truncated = true;
    if (entry.fact == TableTopic::Fact::kMissingValue) notes.missing_values.emplace(entry.column, entry.value);
  }
  return notes;
}

void note_missing_values(const sql::Object& table, std::vector<TableTopic>& entries) {
  constexpr auto kFact = TableTopic::Fact::kMissingValue;
  for (const sql::ColumnDeclaration& column : column_declarations_of(table)) {
    std::erase_if(entries, [&](const TableTopic& entry) {
      return entry.fact == kFact && entry.name == table.topic && entry.column == column.name.text;
    });
    if (column.missing) entries.push_back({table.topic, false, kFact, column.name.text, column.missing->text});
  }
}

std::string with_noted_values(const sql::Object& table, const TopicNotes& notes) {
  std::string text = table.text;
  for (const sql::ColumnDeclaration& column : column_declarations_of(table)) {
    const auto value = notes.missing_values.find(column.name.text);
    if (column.is_added || value == notes.missing_values.end()) continue;
    const size_t inserted = text.size() - table.text.size();
    text.insert(declaration_end(table.text, column) + inserted, " WHEN MISSING " + sql::print_string(value->second));
  }
  return text;
}

}  // namespace weir::engine
