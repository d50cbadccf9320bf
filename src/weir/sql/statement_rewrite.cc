#include "weir/sql/statement_rewrite.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/text.h"
#include "weir/sql/endpoint.h"
#include "weir/sql/insert_rewrite.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/parser/query_walker.h"
#include "weir/sql/schema_names.h"
#include "weir/sql/statement_options.h"
#include "weir/sql/table_alteration.h"
#include "weir/sql/table_text.h"
#include "weir/sql/text_edits.h"
#include "weir/streams/dead_letter.h"
#include "weir/streams/source/table_start.h"

namespace weir::sql {
namespace {

void set_topic_in(TextEdits& edits, const std::vector<Option>& options, Span statement, std::string_view topic) {
  if (const Option* const option = find_option(options, "topic"))
    edits.replace(option->value.at, print_string(topic));
  else if (options.empty())
    edits.insert(statement.end, fmt::format(" WITH (topic = {})", print_string(topic)));
  else
    edits.insert(options.back().value.at.end, fmt::format(", topic = {}", print_string(topic)));
}

// The default dead-letter topic depends on the name of the source.
void keep_dead_letter_topic(TextEdits& edits, const std::vector<Option>& options, std::string_view source) {
  const Option* const action = find_option(options, "on_error");
  if (action == nullptr || action->value.text != "dead_letter" || find_option(options, "dead_letter_topic") != nullptr) return;
  edits.replace(action->value.at,
                "'dead_letter', dead_letter_topic = " + print_string(streams::default_dead_letter_topic(source)));
}

// The new name of an object.
struct RenameTarget {
  std::string_view name;
  std::string_view schema = {};

  // FROM"a" has no space before the name.
  std::string spelled_like(std::string_view old) const {
    const std::string_view bare = name_without_schema(schema, name);
    if (!old.starts_with('"') && !old.ends_with('"')) return print_object_name(schema, name);
    return (schema.empty() ? "" : print_quoted_name(schema) + ".") + print_quoted_name(bare);
  }
};

// Replaces the references of a query to one relation. A WITH query of the same name hides the relation.
class RelationRenamer final : private QueryWalker {
 public:
  RelationRenamer(std::string_view text, std::string_view from, RenameTarget to, TextEdits& edits, bool has_other_queries = false)
      : text_(text), from_(from), to_(to), edits_(edits), has_other_queries_(has_other_queries) {}

  void rename_in(const Select& query) {
    walk(query);
    if (unaliased_.empty()) return;
    // The old name stays as an alias if it may qualify a column, or if the new one may mean something else.
    const std::vector<Token> tokens = tokens_of(text_);
    const auto is_used = [&](std::string_view name) {
      return std::ranges::any_of(tokens, [&](const Token& token) {
        const bool is_name = token.kind == TokenKind::kName || token.kind == TokenKind::kQuotedName;
        return is_name && token.text == name && !edits_.replaces(token.at.begin) &&
               (!has_other_queries_ || (token.at.begin >= query.at.begin && token.at.begin < query.at.end));
      });
    };
    const bool is_whole_name_used = is_used(from_);
    const bool is_new_name_used = is_used(to_.name) || is_used(name_without_schema(to_.schema, to_.name));
    for (const Relation* const relation : unaliased_) {
      const std::string_view alias = is_whole_name_used ? from_ : relation->name.bare();
      if (is_whole_name_used || is_new_name_used || is_used(alias)) edits_.insert(relation->at.end, " AS " + print_name(alias));
    }
  }

  // For ON CONFLICT and RETURNING.
  void rename_in(const InsertStatement& insert) { walk(insert); }

  // What rename_in() has found.
  const std::vector<const Relation*>& references() const { return references_; }
  // Includes the whole row of a reference, as in to_jsonb(t).
  bool has_star() const {
    return has_star_ || std::ranges::any_of(references_, [&](const Relation* one) {
             return std::ranges::count(arguments_, (one->alias ? *one->alias : one->name).bare()) > 0;
           });
  }

 private:
  void leave_query(const Select& query) override {
    if (query.from.at.begin == query.at.begin && !query.from.name.text.empty()) unaliased_.clear();  // CREATE SINK ... FROM
  }

  void on_relation(const Relation& relation) override {
    const Identifier& name = relation.name;
    if (name.text != from_) return;
    if (!name.is_qualified && is_with_query(from_)) return;
    references_.push_back(&relation);
    const std::string spelled = to_.spelled_like(text_.substr(name.at.begin, name.at.end - name.at.begin));
    edits_.replace(name.at, (to_.schema.empty() && is_with_query(to_.name) ? "public." : "") + spelled);
    if (!relation.alias) unaliased_.push_back(&relation);
  }

  // The old name of schema.table.column becomes an alias, which has no schema.
  void remove_schema(const Expr& name) {
    const std::vector<Identifier>& words = name.words;
    const size_t longest = words.size() - (name.kind == Expr::Kind::kStar ? 0 : 1);
    if (longest < 2 || longest > 3) return;
    const Identifier& table = words[longest - 1];
    const std::string_view schema = words[longest - 2].text;
    if (name_in_schema(schema == kPublicSchema ? "" : schema, table.text) != from_) return;
    edits_.replace({words.front().at.begin, table.at.begin}, words.front().is_quoted ? " " : "");
  }

  void on_expr(Expr& expr, const Expr* parent) override {
    if (expr.kind == Expr::Kind::kName || expr.kind == Expr::Kind::kStar) remove_schema(expr);
    has_star_ = has_star_ || expr.kind == Expr::Kind::kStar;
    if (parent != nullptr && parent->kind == Expr::Kind::kCall && expr.kind == Expr::Kind::kName && expr.words.size() == 1)
      arguments_.emplace_back(expr.words.front().text);
  }

  std::string_view text_;
  std::string_view from_;
  RenameTarget to_;
  TextEdits& edits_;
  bool has_other_queries_;  // in the text, whose names do not matter
  std::vector<const Relation*> unaliased_;
  std::vector<const Relation*> references_;
  std::vector<std::string_view> arguments_;  // the unqualified names that are passed to functions
  bool has_star_ = false;
};

using RenamedSteps = std::map<const streams::PlanNode*, streams::PlanPtr>;

// Steps that were shared stay shared.
streams::PlanPtr renamed_step(const streams::PlanPtr& step, std::string_view from, std::string_view to, RenamedSteps& done) {
  if (const auto found = done.find(step.get()); found != done.end()) return found->second;
  auto copy = std::make_shared<streams::PlanNode>(*step);
  if (copy->name == from) copy->name = to;
  for (streams::PlanPtr& input : copy->inputs) input = renamed_step(input, from, to, done);
  return done[step.get()] = std::move(copy);
}

Statement parse_valid_table(const SourceText& text) {
  Result<std::optional<Statement>> parsed = parse_first_statement(text);
  WEIR_ASSERT(parsed && *parsed && std::holds_alternative<CreateTableStatement>((*parsed)->what));
  return std::move(**parsed);
}

// The declaration of a column other than the first, with the comma before it.
Span declaration_span(std::span<const Token> tokens, const Identifier& column) {
  const auto first = std::ranges::find_if(tokens, [&](const Token& token) { return token.at.begin == column.at.begin; });
  auto end = first;
  for (int depth = 0; depth > 0 || !(end->is_symbol(",") || end->is_symbol(")")); ++end) {
    if (end->is_symbol("(") || end->is_symbol("[")) ++depth;
    if (end->is_symbol(")") || end->is_symbol("]")) --depth;
  }
  return {first[-1].at.begin, end->at.begin};
}

struct TableReferences {
  std::vector<const Relation*> relations;
  bool has_star = false;
};

TableReferences references_to_table(std::string_view statement, const Statement& parsed, std::string_view table) {
  TextEdits unused;
  RelationRenamer finder(statement, table, {table}, unused);
  for (const Select* const query : queries_in(parsed)) finder.rename_in(*query);
  return {finder.references(), finder.has_star()};
}

// EXCLUDING COLUMNS and RENAMING COLUMNS of one reference to a table.
class ColumnClauses {
 public:
  explicit ColumnClauses(const Relation& relation) {
    for (const Identifier& column : relation.excluded) excluded_.push_back(column.text);
    for (const auto& [column, name] : relation.renamed) renamed_.emplace(column.text, name.text);
  }

  // Afterwards the query sees the remaining columns as it did before.
  void follow(const TableAlteration& change) {
    for (const std::string& column : change.dropped) forget(column);
    for (const auto& [from, to] : change.renamed) {
      forget(to);
      const std::string seen = renamed_.contains(from) ? renamed_[from] : from;
      renamed_.erase(from);
      std::ranges::replace(excluded_, from, to);
      if (seen != to && !excludes(to)) renamed_[to] = seen;
    }
    for (const std::string& column : change.added) {
      if (!excludes(column)) excluded_.push_back(column);
    }
  }

  std::string text() const {
    std::vector<std::string> excluded;
    std::vector<std::string> renamed;
    for (const std::string& column : excluded_) excluded.push_back(print_name(column));
    for (const auto& [column, name] : renamed_) renamed.push_back(print_name(column) + " AS " + print_name(name));
    return (excluded.empty() ? "" : fmt::format(" EXCLUDING COLUMNS ({})", fmt::join(excluded, ", "))) +
           (renamed.empty() ? "" : fmt::format(" RENAMING COLUMNS ({})", fmt::join(renamed, ", ")));
  }

 private:
  bool excludes(const std::string& column) const { return std::ranges::count(excluded_, column) > 0; }
  void forget(const std::string& column) {
    std::erase(excluded_, column);
    renamed_.erase(column);
  }

  std::vector<std::string> excluded_;
  std::map<std::string, std::string> renamed_;  // the name in the query, by column
};

}  // namespace

std::vector<const Select*> queries_in(const Statement& statement) {
  std::vector<const Select*> queries;
  const auto add = [&]<typename Part>(this const auto& self, const Part& part) -> void {
    if constexpr (std::is_same_v<Part, Select>) queries.push_back(&part);
    if constexpr (requires { part.has_value(); }) part ? self(*part) : void();
    if constexpr (requires { part.query; }) self(part.query);
    if constexpr (std::is_same_v<Part, BacktestStatement>) self(part.alert);
    if constexpr (std::is_same_v<Part, TestAlertStatement>) self(part.unsaved);
    if constexpr (std::is_same_v<Part, CreateEndpointStatement>) std::visit(self, part.body);
    if constexpr (std::is_same_v<Part, CreateDashboardStatement>) {
      for (const VariableDeclaration& variable : part.variables) self(variable);
      for (const PanelDeclaration& panel : part.panels) self(panel);
    }
  };
  std::visit(add, statement.what);
  return queries;
}

void rename_in_queries(std::string_view text, const Statement& statement, std::string_view from, std::string_view to,
                       std::string_view schema, TextEdits& edits) {
  for (const Select* const query : queries_in(statement))
    RelationRenamer(text, from, {to, schema}, edits, true).rename_in(*query);
}

std::string with_renamed_object(std::string_view statement, std::string_view from, std::string_view to, std::string_view schema) {
  const RenameTarget target{to, schema};
  const SourceText text(statement);
  const Result<std::optional<Statement>> parsed = parse_first_statement(text);
  if (!parsed || !*parsed) return std::string(statement);
  TextEdits edits;
  const auto rename = [&](const Identifier& name, const std::vector<Option>* options = nullptr) {
    if (name.text != from) return;
    edits.replace(name.at, target.spelled_like(text.at(name.at)));
    if (options != nullptr && find_option(*options, "topic") == nullptr) set_topic_in(edits, *options, (*parsed)->at, from);
  };
  const auto& what = (*parsed)->what;
  if (const auto* const source = std::get_if<CreateSourceStatement>(&what)) {
    rename(source->name);
    if (source->name.text == from) keep_dead_letter_topic(edits, source->options, from);
  } else if (const auto* const table = std::get_if<CreateTableStatement>(&what)) {
    rename(table->name, &table->options);
    if (table->name.text == from) keep_dead_letter_topic(edits, table->options, from);
  } else if (const auto* const index = std::get_if<CreateIndexStatement>(&what)) {
    rename(index->name);
    rename(index->view);
  } else if (const auto* const view = std::get_if<CreateViewStatement>(&what)) {
    rename(view->name);
  } else if (const auto* const sink = std::get_if<CreateSinkStatement>(&what)) {
    rename(sink->name, &sink->options);
  } else if (const auto* const dashboard = std::get_if<CreateDashboardStatement>(&what)) {
    rename(dashboard->name);
  } else if (const auto* const endpoint = std::get_if<CreateEndpointStatement>(&what)) {
    rename(endpoint->name);
    if (const auto* const insert = std::get_if<InsertStatement>(&endpoint->body)) {
      rename(insert->table);
      // The old name may qualify columns.
      RelationRenamer(statement, from, target, edits).rename_in(*insert);
      if (insert->table.text == from && !insert->alias && (insert->on_conflict || !insert->returning.empty()))
        edits.insert(insert->table.at.end, " AS " + print_name(insert->table.bare()));
    }
  }
  for (const Select* const query : queries_in(**parsed))
    RelationRenamer(statement, from, target, edits, (*parsed)->is_one_of<CreateDashboardStatement>()).rename_in(*query);
  return edits.apply(statement);
}

streams::PlanPtr with_renamed_leaves(const streams::PlanPtr& plan, std::string_view from, std::string_view to) {
  RenamedSteps done;
  return plan == nullptr ? nullptr : renamed_step(plan, from, to, done);
}

void rename_object(Catalog& catalog, const std::string& from, const std::string& to) {
  std::vector<std::string> names = catalog.dependents(from);
  names.push_back(from);
  for (const std::string& name : names) {
    auto object = std::make_shared<Object>(*catalog.find(name));
    if (name == from) object->name = to;
    object->text = with_renamed_object(object->text, from, to, catalog.schema_of(to));
    std::ranges::replace(object->reads, from, to);
    for (streams::PlanPtr* const plan : {&object->plan, &object->ordered_plan, &object->logical_plan, &object->physical_plan})
      *plan = with_renamed_leaves(*plan, from, to);
    catalog.add(std::move(object));
  }
  catalog.remove(from);
}

bool has_table_topic(std::string_view statement) {
  const Statement parsed = parse_valid_table(SourceText(statement));
  return find_option(std::get<CreateTableStatement>(parsed.what).options, "topic") != nullptr;
}

std::string with_table_topic(std::string_view statement, std::string_view topic) {
  const Statement parsed = parse_valid_table(SourceText(statement));
  TextEdits edits;
  set_topic_in(edits, std::get<CreateTableStatement>(parsed.what).options, parsed.at, topic);
  return edits.apply(statement);
}

std::string as_table_replacement(std::string_view statement) {
  const Statement parsed = parse_valid_table(SourceText(statement));
  return fmt::format("CREATE OR REPLACE TABLE {}", statement.substr(std::get<CreateTableStatement>(parsed.what).name.at.begin));
}

std::string with_table_columns(std::string_view statement, std::string_view declarations) {
  const Statement parsed = parse_valid_table(SourceText(statement));
  const auto tokens = tokens_of(statement);
  const uint32_t options_at = std::get<CreateTableStatement>(parsed.what).options_at.begin;
  const auto after_list = std::ranges::find_if(
      tokens, [&](const Token& token) { return token.kind == TokenKind::kEnd || token.at.begin >= options_at; });
  return std::string(statement).insert(after_list[-2].at.end, declarations);
}

std::string with_altered_table(std::string_view statement, std::string_view table, const TableAlteration& change) {
  const Result<std::optional<Statement>> parsed = parse_first_statement(SourceText(statement));
  if (!parsed || !*parsed) return std::string(statement);
  TextEdits edits;
  if (const auto* const index = std::get_if<CreateIndexStatement>(&(*parsed)->what);
      index != nullptr && index->view.text == table) {
    for (const Identifier& column : index->columns) {
      if (const auto name = change.renamed.find(column.text); name != change.renamed.end())
        edits.replace_name(column, name->second);
    }
  }
  if (const auto* const endpoint = std::get_if<CreateEndpointStatement>(&(*parsed)->what)) {
    const auto* const insert = std::get_if<InsertStatement>(&endpoint->body);
    if (insert != nullptr && insert->table.text == table) follow_inserted_columns(*insert, change, edits);
  }
  const TableReferences found = references_to_table(statement, **parsed, table);
  const auto may_see_them = [&](const Token& token) {
    const auto is_name = [&](const auto& one) { return one.first == token.text || one.second == token.text; };
    return token.is_word("natural") || std::ranges::count(change.added, token.text) > 0 ||
           std::ranges::count(change.dropped, token.text) > 0 || std::ranges::any_of(change.renamed, is_name);
  };
  if (!found.has_star && std::ranges::none_of(tokens_of(statement), may_see_them)) return edits.apply(statement);
  for (const Relation* const relation : found.relations) {
    ColumnClauses clauses(*relation);
    clauses.follow(change);
    if (clauses.text() == ColumnClauses(*relation).text()) continue;
    edits.replace({relation->name.at.end, relation->column_clauses_end}, clauses.text().empty() ? " " : clauses.text());
  }
  return edits.apply(statement);
}

std::string with_excluded_columns(std::string_view statement, std::string_view table, const std::vector<std::string>& columns) {
  return with_altered_table(statement, table, {.added = columns});
}

bool has_positional_alias(std::string_view statement, const Object& table, size_t column) {
  const Result<std::optional<Statement>> parsed = parse_first_statement(SourceText(statement));
  if (!parsed || !*parsed) return false;
  return std::ranges::any_of(references_to_table(statement, **parsed, table.name).relations, [&](const Relation* relation) {
    const auto is_visible = [&](const columnar::Field& field) {
      return std::ranges::count(relation->excluded, field.name, &Identifier::text) == 0;
    };
    const std::span fields(table.plan->schema->fields);
    return is_visible(fields[column]) &&
           std::ranges::count_if(fields.first(column), is_visible) < std::ssize(relation->column_names);
  });
}

bool has_added_column_syntax(std::string_view statement) {
  const auto tokens = tokens_of(statement);
  for (size_t i = 0; i + 2 < tokens.size(); ++i) {
    const bool has_value = tokens[i + 2].kind == TokenKind::kString || tokens[i + 2].is_word("null");
    if (tokens[i].is_word("when") && tokens[i + 1].is_word("missing") && has_value) return true;
    if (tokens[i].is_word("excluding") && tokens[i + 1].is_word("columns")) return true;
  }
  return false;
}

std::string without_unseen_columns(std::string_view statement, std::span<const std::string_view> readers) {
  const Result<std::optional<Statement>> parsed = parse_first_statement(SourceText(statement));
  const auto* const table = parsed && *parsed ? std::get_if<CreateTableStatement>(&(*parsed)->what) : nullptr;
  if (table == nullptr || readers.empty()) return std::string(statement);
  const auto tokens = tokens_of(statement);
  TextEdits edits;
  for (size_t i = 1; i < table->columns.size(); ++i) {
    const Identifier& name = table->columns[i].name;
    const bool is_needed = std::ranges::count(table->key, name.text, &Identifier::text) > 0 ||
                           (table->watermark && table->watermark->column.text == name.text);
    const auto may_see = [&](std::string_view reader) {
      return with_excluded_columns(reader, table->name.text, {name.text}) != reader;
    };
    if (table->columns[i].is_added && !is_needed && std::ranges::none_of(readers, may_see))
      edits.replace(declaration_span(tokens, name), "");
  }
  return edits.apply(statement);
}

}  // namespace weir::sql
