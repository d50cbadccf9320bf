#include "weir/sql/parser/query_walker.h"

#include <algorithm>

namespace weir::sql {

void QueryWalker::walk(const Select& query, const std::vector<SelectItem>& returning) {
  const size_t outer_names = with_names_.size();
  enter_query(query);
  for (const NamedQuery& named : query.with) {
    walk(*named.query);
    with_names_.emplace_back(named.name.text);
  }
  for (const SetPart& part : query.parts) walk(*part.query);
  walk(query.from);
  for (const std::vector<ExprPtr>& row : query.rows) walk(row);
  walk(query.items);
  walk(returning);
  for (const ExprPtr* const expr : {&query.where, &query.having, &query.limit, &query.offset}) walk(*expr);
  walk(query.distinct_on);
  walk(query.group_by);
  walk(query.order);
  leave_query(query);
  with_names_.resize(outer_names);
}

void QueryWalker::walk(const InsertStatement& insert) {
  walk(insert.returning);
  if (!insert.on_conflict) return;
  walk(insert.on_conflict->assignments);
  walk(insert.on_conflict->where);
}

void QueryWalker::walk(const Relation& relation) {
  if (relation.join != nullptr) return walk_join(*relation.join);
  if (relation.query != nullptr) walk_subquery(relation);
  for (const ExprPtr* const expr : {&relation.function, &relation.window, &relation.slide, &relation.as_of}) walk(*expr);
  walk(relation.alignment);
  on_relation(relation);
}

void QueryWalker::walk_join(const Join& join) {
  walk(join.left);
  walk(join.right);
  walk(join.condition);
}

void QueryWalker::walk(const ExprPtr& expr, const Expr* parent) {
  if (expr == nullptr) return;
  on_expr(*expr, parent);
  for (const ExprPtr& operand : expr->operands) walk(operand, expr.get());
  walk(expr->filter);
  walk(expr->order);
  if (expr->query != nullptr) walk(*expr->query);
  if (expr->over == nullptr) return;
  walk(expr->over->partition);
  walk(expr->over->order);
}

void QueryWalker::walk(const std::vector<ExprPtr>& all) {
  for (const ExprPtr& expr : all) walk(expr);
}

void QueryWalker::walk(const std::vector<OrderItem>& order) {
  for (const OrderItem& item : order) walk(item.value);
}

void QueryWalker::walk(const std::vector<SelectItem>& items) {
  for (const SelectItem& item : items) walk(item.value);
}

bool QueryWalker::is_with_query(std::string_view name) const { return std::ranges::contains(with_names_, name); }

}  // namespace weir::sql
