#include "weir/sql/insert_rewrite.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::sql {
namespace {

std::string name_after_alteration(const TableAlteration& change, const std::string& column) {
  const auto renamed = change.renamed.find(column);
  return renamed == change.renamed.end() ? column : renamed->second;
}

void rename_inserted_column(const Identifier& column, const TableAlteration& change, TextEdits& edits) {
  if (change.renamed.contains(column.text)) edits.replace_name(column, change.renamed.at(column.text));
}

// Outside subqueries, each column in RETURNING and ON CONFLICT is one of the table.
void rename_inserted_columns(const ExprPtr& expr, const TableAlteration& change, TextEdits& edits) {
  if (expr == nullptr) return;
  if (expr->kind == Expr::Kind::kName) rename_inserted_column(expr->words.back(), change, edits);
  for (const ExprPtr& operand : expr->operands) rename_inserted_columns(operand, change, edits);
}

// The first `count` columns of the table. With `keeps_names`, a renamed one has its old name as an alias.
std::string altered_column_list(const TableAlteration& change, size_t count, bool keeps_names) {
  std::vector<std::string> names(count);
  for (size_t i = 0; i < count; ++i) {
    const std::string& old = change.before->plan->schema->fields[i].name;
    names[i] = print_name(name_after_alteration(change, old));
    if (keeps_names && change.renamed.contains(old)) names[i] += " AS " + print_name(old);
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

}  // namespace

void follow_inserted_columns(const InsertStatement& insert, const TableAlteration& change, TextEdits& edits) {
  if (change.before == nullptr) return;
  for (const Identifier& column : insert.columns) rename_inserted_column(column, change, edits);
  if (const std::optional<ConflictClause>& clause = insert.on_conflict) {
    for (const Identifier& column : clause->key) rename_inserted_column(column, change, edits);
    for (const Identifier& column : clause->columns) rename_inserted_column(column, change, edits);
    for (const SelectItem& item : clause->assignments) rename_inserted_columns(item.value, change, edits);
    rename_inserted_columns(clause->where, change, edits);
  }
  size_t count = change.before->table->required.size();
  for (const SelectItem& item : insert.returning) {
    const Expr& value = *item.value;
    if (value.kind == Expr::Kind::kStar) edits.replace(value.at, " " + altered_column_list(change, count, true));
    rename_inserted_columns(item.value, change, edits);
    if (value.kind == Expr::Kind::kName && !item.name && change.renamed.contains(value.words.back().text))
      edits.insert(value.at.end, " AS " + print_name(value.words.back().text));
  }
  if (!insert.columns.empty() || change.dropped.empty()) return;
  if (!insert.rows.empty())
    count = std::min(count, std::ranges::max_element(insert.rows, {}, &std::vector<ExprPtr>::size)->size());
  edits.insert(insert.alias.value_or(insert.table).at.end, " (" + altered_column_list(change, count, false) + ")");
}

}  // namespace weir::sql
