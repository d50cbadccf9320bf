#include "weir/sql/binder/expression/scope.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/binder/expression/row_fields.h"
#include "weir/sql/parser/nearest.h"
#include "weir/sql/parser/print.h"

namespace weir::sql {

namespace {

// The schema of schema.relation.column has been checked (names/column_schemas.h).
Result<std::optional<size_t>> find_scope_column(const Scope& scope, const SourceText& text, const Expr& name) {
  const std::string& target = name.words.back().text;
  const std::string* const relation = name.words.size() > 1 ? &name.words[name.words.size() - 2].text : nullptr;
  std::optional<size_t> own;
  std::optional<size_t> outer;
  const auto matches = [&](const ScopeColumn& column) {
    return column.name == target && (relation != nullptr ? column.relation == *relation : !column.requires_qualifier);
  };
  const auto hides_synonyms = [&](const ScopeColumn& column) {
    return matches(column) && !column.is_synonym && !column.is_outer;
  };
  for (const ScopeColumn& column : scope.columns) {
    if (!matches(column) || (column.is_synonym && std::ranges::any_of(scope.columns, hides_synonyms))) continue;
    std::optional<size_t>& found = column.is_outer ? outer : own;
    if (found && !column.is_outer) {
      return text.error_at(
          name.at, SqlState::kAmbiguousColumn, fmt::format("column reference \"{}\" is ambiguous", target),
          fmt::format("qualify it, as in {}.{}", scope.relations().empty() ? "relation" : scope.relations().front(), target));
    }
    if (!found) found = column.column;
  }
  return own ? own : outer;
}

}  // namespace

std::string suggest_names(std::string_view target, std::vector<std::string_view> names) {
  constexpr size_t kShownMax = 12;
  const std::string_view near = nearest(target, names);
  if (!near.empty()) return did_you_mean(near);
  if (names.empty()) return "";
  const bool is_long = names.size() > kShownMax;
  if (is_long) names.resize(kShownMax);
  return fmt::format("available names: {}{}", fmt::join(names, ", "), is_long ? ", ..." : "");
}

std::unexpected<Error> wrong_schema_error(const SourceText& text, Span at, std::string_view relation) {
  return text.error_at(at, SqlState::kUndefinedTable,
                       fmt::format("invalid reference to FROM-clause entry for table \"{}\"", relation),
                       fmt::format("\"{}\" is an alias here, or a table of another schema; omit the schema", relation));
}

Scope Scope::empty() { return {.schema = std::make_shared<const columnar::Schema>(), .columns = {}}; }

Scope Scope::of(std::string relation, columnar::SchemaPtr schema, size_t visible) {
  Scope scope{.schema = std::move(schema), .columns = {}};
  for (size_t i = 0; i < scope.schema->fields.size(); ++i) {
    scope.columns.push_back({.relation = relation, .name = scope.schema->fields[i].name, .column = i, .is_visible = i < visible});
  }
  return scope;
}

std::vector<std::string_view> Scope::relations() const {
  std::vector<std::string_view> names;
  for (const ScopeColumn& column : columns) {
    if (column.is_outer || column.relation.empty() || std::ranges::find(names, column.relation) != names.end()) continue;
    names.push_back(column.relation);
  }
  return names;
}

// As in PostgreSQL, a.b is first a column of relation a. With more words a field comes first.
Result<std::optional<size_t>> Scope::find(const SourceText& text, const Expr& name) const {
  if (name.words.size() <= 2) {
    WEIR_TRY(const std::optional<size_t> column, find_scope_column(*this, text, name));
    if (column || name.words.size() == 1) return column;
  }
  for (const Expr& field : field_references(name)) {
    WEIR_TRY(const std::optional<size_t> column, find_scope_column(*this, text, field));
    if (column) return column;
  }
  if (name.has_unknown_schema()) return std::nullopt;
  return find_scope_column(*this, text, name);
}

std::optional<columnar::TypeKind> Scope::merged_kind(const Expr& name) const {
  const auto found = std::ranges::find_if(columns, [&](const ScopeColumn& column) {
    return column.merged_kind && !column.requires_qualifier && name.words.size() == 1 && column.name == name.words[0].text;
  });
  return found == columns.end() ? std::nullopt : found->merged_kind;
}

std::unexpected<Error> Scope::missing_column(const SourceText& text, const Expr& name) const {
  const Identifier& word = name.words.back();
  const std::vector<std::string_view> known = relations();
  if (name.words.size() == 1 && std::ranges::count(known, word.text) > 0) {
    return text.error_at(word.at, SqlState::kUndefinedColumn, fmt::format("column \"{}\" does not exist", word.text),
                         "the row of a relation can only be counted or converted to JSON, as by to_jsonb()");
  }
  if (name.words.size() > 1) {
    const Identifier& relation = name.words[name.words.size() - 2];
    const bool is_known = std::ranges::contains(known, relation.text);
    if (!is_known || name.has_unknown_schema()) {
      if (std::optional<Error> error = missing_field(text, *this, name)) return fail(std::move(*error));
      if (is_known) return wrong_schema_error(text, name.at, relation.text);
      const std::string hint = known.empty()       ? "use the column name alone"
                               : known.size() == 1 ? fmt::format("the FROM clause contains {}", known[0])
                                                   : suggest_names(relation.text, known);
      return text.error_at(relation.at, SqlState::kUndefinedTable,
                           fmt::format("missing FROM-clause entry for table \"{}\"", relation.text), hint);
    }
  }
  const std::string summary = name.words.size() > 1
                                  ? fmt::format("column {}.{} does not exist", name.words[name.words.size() - 2].text, word.text)
                                  : fmt::format("column \"{}\" does not exist", word.text);
  if (std::ranges::find(output_aliases, word.text) != output_aliases.end()) {
    return text.error_at(word.at, SqlState::kUndefinedColumn, summary,
                         "an output column name cannot be used here; repeat its expression");
  }
  if (word.text == "window_start" || word.text == "window_end") {
    return text.error_at(word.at, SqlState::kUndefinedColumn, summary,
                         "window columns require FROM TUMBLE(relation, time_column, INTERVAL '1 hour')");
  }
  std::vector<std::string_view> names;
  for (const ScopeColumn& column : columns) {
    const bool is_meant = name.words.size() == 1 || column.relation == name.words[name.words.size() - 2].text;
    if (column.is_visible && is_meant && std::ranges::find(names, column.name) == names.end()) names.push_back(column.name);
  }
  const bool is_misspelled = !nearest(word.text, names).empty();
  std::string hint = suggest_names(word.text, std::move(names));
  if (is_direct_topic && !is_misspelled)
    hint.append(hint.empty() ? "" : "; ").append("if a source reads the topic, only its columns are available");
  if (word.is_quoted && !is_misspelled) hint = fmt::format("use single quotes for a string: {}", print_string(word.text));
  return text.error_at(word.at, SqlState::kUndefinedColumn, summary, hint);
}

}  // namespace weir::sql
