#include "weir/sql/names/column_schemas.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/query_walker.h"
#include "weir/sql/pg_catalog/system_tables.h"
#include "weir/sql/schema_names.h"
#include "weir/sql/statement_rewrite.h"

namespace weir::sql {
namespace {

// A relation whose columns an expression can name.
struct NamedRelation {
  std::string_view name;
  std::string_view schema = {};  // empty for an alias, a WITH query or a function
  uint32_t end = 0;              // where an alias would begin
  size_t level = 0;              // of its query
  size_t hidden = 0;             // the number of reasons why the current expression cannot see it
};

// The words of a column or a star that name a relation without an alias.
struct TableQualifier {
  const Expr* expr;
  size_t words;
  NamedRelation table;
  bool is_ambiguous = false;
  bool must_be_short = false;  // the binder accepts a schema only directly before a column, and in a star of a select list

  Span at() const { return {expr->words.front().at.begin, expr->words[words - 1].at.end}; }
};

// Finds the relation that each qualifier of a statement names.
class QualifierFinder final : private QueryWalker {
 public:
  explicit QualifierFinder(const Statement& statement) {
    const auto& what = statement.what;
    const auto* const endpoint = std::get_if<CreateEndpointStatement>(&what);
    const auto* const insert =
        endpoint != nullptr ? std::get_if<InsertStatement>(&endpoint->body) : std::get_if<InsertStatement>(&what);
    if (const auto* const update = std::get_if<UpdateStatement>(&what)) {
      generated_at_ = update->table.at.begin;
      walk(update->query.query, update->returning);
      return;
    }
    for (const Select* const query : queries_in(statement)) walk(*query);
    if (insert != nullptr) {
      insert->alias ? add_name(insert->alias->text) : add_table(insert->table, insert->table.at.end);
      walk(*insert);
    }
    if (const auto* const alter = std::get_if<AlterTableStatement>(&what)) {
      add_table(alter->table, alter->table.at.end);
      for (const AlterTableStatement::Action& action : alter->actions) walk(action.conversion);
    }
  }

  std::vector<NamedRelation> tables;
  std::vector<TableQualifier> qualifiers;
  std::set<std::string_view> shared_names;  // of the relations that only their schemas tell apart
  std::vector<Expr*> unmatched;             // no relation has the schema, if the first words are a schema and a table
  const Expr* misread = nullptr;

 private:
  // The innermost one. An empty `schema` matches any.
  const NamedRelation* find(std::string_view name, std::string_view schema = {},
                            const NamedRelation* other_than = nullptr) const {
    for (size_t i = relations_.size(); i-- > 0;) {
      const NamedRelation& one = relations_[i];
      if (one.hidden == 0 && one.name == name && (schema.empty() || one.schema == schema) && &one != other_than) return &one;
    }
    return nullptr;
  }

  void add_table(const Identifier& name, uint32_t end) {
    std::string_view schema = name.schema();
    if (schema.empty()) schema = !name.is_qualified && system_table(name.text) != nullptr ? "pg_catalog" : kPublicSchema;
    const NamedRelation* const other = find(name.bare());
    if (other != nullptr && other->level == level_ && !other->schema.empty() && other->schema != schema)
      shared_names.insert(other->name);
    tables.push_back(relations_.emplace_back(name.bare(), schema, end, level_));
  }
  void add_name(std::string_view name) { relations_.push_back({.name = name, .level = level_}); }

  // Visits `part` without the relations of the current query that precede `end`.
  template <typename Part>
  void walk_after(size_t end, const Part& part) {
    const auto hide = [&](bool is_hidden) {
      for (size_t i = end; i-- > 0 && relations_[i].level == level_;) is_hidden ? ++relations_[i].hidden : --relations_[i].hidden;
    };
    hide(true);
    walk(part);
    hide(false);
  }

  void enter_query(const Select&) override { ++level_; }
  void leave_query(const Select&) override {
    while (!relations_.empty() && relations_.back().level == level_) relations_.pop_back();
    --level_;
  }

  void walk_join(const Join& join) override {
    const size_t first = relations_.size();
    walk(join.left);
    walk(join.right);
    walk_after(first, join.condition);
  }
  void walk_subquery(const Relation& relation) override {
    walk_after(relation.is_lateral ? 0 : relations_.size(), *relation.query);
  }

  void on_relation(const Relation& relation) override {
    const Identifier& name = relation.name;
    if (relation.alias && relation.alias->at.begin != generated_at_) {
      add_name(relation.alias->text);
    } else if (relation.function != nullptr) {
      add_name(relation.function->words[0].bare());
    } else if (!name.text.empty() && relation.match == nullptr) {
      !name.is_qualified&& is_with_query(name.text) ? add_name(name.text) : add_table(name, relation.at.end);
    }
  }

  void on_expr(Expr& expr, const Expr* parent) override {
    if (expr.kind != Expr::Kind::kName && expr.kind != Expr::Kind::kStar) return;
    const std::vector<Identifier>& words = expr.words;
    if (words.empty() || words.front().at.begin == generated_at_) return;
    const bool is_star = expr.kind == Expr::Kind::kStar;
    const size_t longest = words.size() - (is_star ? 0 : 1);  // a column may be followed by fields
    for (size_t count = 2; count <= std::min<size_t>(longest, words.front().text == "weir" ? 3 : 2); ++count) {
      const NamedRelation* const table = find(words[count - 1].text, words[count - 2].text);
      if (table == nullptr) continue;
      if (find(table->name)->schema != table->schema) {
        shared_names.insert(table->name);
        misread = &expr;
      }
      const bool is_part = parent != nullptr && (is_star || parent->kind == Expr::Kind::kField);
      qualifiers.push_back({.expr = &expr, .words = count, .table = *table, .must_be_short = count < longest || is_part});
      return;
    }
    if (longest > 1) unmatched.push_back(&expr);
    const bool may_be_row = parent != nullptr && parent->kind == Expr::Kind::kCall &&
                            (parent->words[0].text.contains("json") || parent->words[0].text == "count");
    const NamedRelation* const table = longest > 0 || may_be_row ? find(words.front().text) : nullptr;
    if (table == nullptr || table->schema.empty()) return;
    const NamedRelation* const other = find(table->name, {}, table);
    // A single word may also be a column.
    qualifiers.push_back({&expr, 1, *table, longest == 0 || (other != nullptr && other->level == table->level)});
  }

  std::vector<NamedRelation> relations_;  // of the enclosing queries and the current one
  size_t level_ = 0;
  uint32_t generated_at_ = UINT32_MAX;  // the position of the alias and the columns that the parser adds to UPDATE and DELETE
};

Result<bool> needs_table_aliases(const SourceText& text, const QualifierFinder& found) {
  for (const TableQualifier& one : found.qualifiers) {
    if (!one.is_ambiguous || !found.shared_names.contains(one.table.name)) continue;
    return text.error_at(
        one.at(), SqlState::kAmbiguousAlias, fmt::format("table reference \"{}\" is ambiguous", one.table.name),
        fmt::format("add the schema, as in {}.{}.*, or use aliases", print_name(one.table.schema), print_name(one.table.name)));
  }
  return !found.shared_names.empty() || std::ranges::any_of(found.qualifiers, &TableQualifier::must_be_short);
}

// All tables of one schema and name get the same alias, so the innermost still hides the others.
void add_table_aliases(const SourceText& text, Span statement, const QualifierFinder& found, TextEdits& edits) {
  std::set<std::string> taken;
  for (const Token& token : tokens_of(text.at(statement))) taken.insert(token.text);
  std::map<std::pair<std::string_view, std::string_view>, std::string> aliases;
  for (const NamedRelation& table : found.tables) {
    if (!found.shared_names.contains(table.name)) continue;
    const auto [alias, is_new] = aliases.try_emplace({table.schema, table.name}, fmt::format("{}_{}", table.schema, table.name));
    while (is_new && !taken.insert(alias->second).second) alias->second += '_';
    // A quoted name may touch the next word.
    const bool needs_space = table.end < statement.end && !std::string_view(" \t\r\n,)").contains(text.all()[table.end]);
    edits.insert(table.end, fmt::format(" AS {}{}", print_name(alias->second), needs_space ? " " : ""));
  }
  for (const TableQualifier& one : found.qualifiers) {
    const auto alias = aliases.find({one.table.schema, one.table.name});
    if (alias == aliases.end() && !one.must_be_short) continue;
    edits.replace_name({.text = {}, .at = one.at(), .is_quoted = one.expr->words.front().is_quoted},
                       alias == aliases.end() ? one.table.name : std::string_view(alias->second));
  }
}

}  // namespace

Result<bool> check_column_schemas(const SourceText& text, const Statement& statement, bool marks_unknown) {
  const QualifierFinder found(statement);
  for (Expr* const expr : found.unmatched) expr->has_first = marks_unknown;
  return needs_table_aliases(text, found);
}

ResolvedText with_table_aliases(const SourceText& text) {
  ResolvedText result;
  TokenStream in(text);
  for (auto next = parse_statement(in); next && *next; next = parse_statement(in)) {
    const QualifierFinder found(**next);
    const Result<bool> is_needed = needs_table_aliases(text, found);
    if (!is_needed) break;
    if (*is_needed) add_table_aliases(text, (*next)->at, found, result.edits);
  }
  result.text = result.edits.apply(text.all());
  return result;
}

std::string misread_column_of(const Statement& statement) {
  const Expr* const misread = QualifierFinder(statement).misread;
  return misread == nullptr ? "" : print(*misread);
}

}  // namespace weir::sql
