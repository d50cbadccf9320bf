// Visits the queries, relations and expressions of a syntax tree, and knows which WITH queries are visible. The expressions of
// MATCH_RECOGNIZE are omitted: they name pattern variables, not relations.
#pragma once

#include <string_view>
#include <vector>

#include "weir/sql/parser/syntax.h"

namespace weir::sql {

class QueryWalker {
 public:
  // FROM precedes the clauses that can name its relations. `returning` is that of UPDATE or DELETE.
  void walk(const Select& query, const std::vector<SelectItem>& returning = {});
  // Only ON CONFLICT and RETURNING.
  void walk(const InsertStatement& insert);
  void walk(const Relation& relation);
  void walk(const ExprPtr& expr, const Expr* parent = nullptr);

 protected:
  ~QueryWalker() = default;

  bool is_with_query(std::string_view name) const;

  virtual void enter_query(const Select& query) {}
  virtual void leave_query(const Select& query) {}
  virtual void walk_join(const Join& join);
  virtual void walk_subquery(const Relation& relation) { walk(*relation.query); }
  // For each relation that is not a join, after its parts.
  virtual void on_relation(const Relation& relation) = 0;
  // Before its operands. `parent` is the expression whose operand it is, or null.
  virtual void on_expr(Expr& expr, const Expr* parent) = 0;

 private:
  void walk(const std::vector<ExprPtr>& all);
  void walk(const std::vector<OrderItem>& order);
  void walk(const std::vector<SelectItem>& items);

  std::vector<std::string_view> with_names_;
};

}  // namespace weir::sql
