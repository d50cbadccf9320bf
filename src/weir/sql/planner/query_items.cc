// Builds the select list, including the hidden items that only ORDER BY and DISTINCT ON use.
#include <algorithm>
#include <map>
#include <variant>

#include <fmt/format.h>

#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

namespace {

constexpr size_t kColumnsMax = 1600;  // as in PostgreSQL

}  // namespace

bool has_aggregate(const Expr& expr) {
  if (expr.kind == Expr::Kind::kCall && expr.over == nullptr && is_aggregate_name(expr.words[0].text)) return true;
  const auto in_expr = [](const ExprPtr& operand) { return has_aggregate(*operand); };
  if (std::ranges::any_of(expr.operands, in_expr)) return true;
  if (expr.over == nullptr) return false;
  return std::ranges::any_of(expr.over->partition, in_expr) ||
         std::ranges::any_of(expr.over->order, [](const OrderItem& item) { return has_aggregate(*item.value); });
}

bool has_set_returning_call(const Expr& expr) {
  if (expr.kind == Expr::Kind::kCall && returns_set(expr.words[0].text)) return true;
  return std::ranges::any_of(expr.operands, [](const ExprPtr& operand) { return has_set_returning_call(*operand); });
}

void QueryPlanner::pass_distinct_on(const Items& items, const std::vector<ExpressionPtr>& columns, ClausePlanner& clause) {
  if (!items.is_distinct_before_sets) return;
  std::vector<ExpressionPtr> partition;
  for (const size_t column : items.distinct_on) partition.push_back(columns[column]);
  std::vector<columnar::SortKey> order;
  for (const ResultOrder& by : items.order) order.push_back({columns[by.column], by.order});
  clause.keep_first_rows(std::move(partition), std::move(order));
}

Result<void> QueryPlanner::add_star(const Expr& star, const Scope& scope, std::vector<Item>& items) const {
  const std::string* const relation = star.words.empty() ? nullptr : &star.words.back().text;
  size_t found = 0;
  for (const ScopeColumn& column : scope.columns) {
    const bool is_meant = relation == nullptr ? !column.requires_qualifier : column.relation == *relation;
    if (!is_meant || !(column.is_visible || (star.has_last && column.name == kRowIdColumn))) continue;
    items.push_back({column.name, nullptr, column.column, star.at, {}, column.merged_kind});
    ++found;
  }
  if (found > 0 && star.has_unknown_schema()) return wrong_schema_error(text_, star.at, star.words.back().text);
  if (relation == nullptr || found > 0) return {};
  const std::vector<std::string_view> known = scope.relations();
  return text_.error_at(star.at, SqlState::kUndefinedTable, fmt::format("missing FROM-clause entry for table \"{}\"", *relation),
                        known.size() < 2 ? "use an unqualified *" : suggest_names(*relation, known));
}

Result<QueryPlanner::Items> QueryPlanner::items(const Select& query, const Scope& scope, QueryRole role) {
  Items items;
  for (const SelectItem& one : query.items) {
    const Expr& expr = *one.value;
    if (expr.kind == Expr::Kind::kStar) {
      WEIR_CHECK(add_star(expr, scope, items.all));
    } else {
      items.all.push_back({one.name ? one.name->text : default_column_name(expr), &expr, 0, one.name ? one.name->at : expr.at});
    }
    if (items.all.size() > kColumnsMax)
      return text_.error_at(query.at, SqlState::kTooManyColumns,
                            fmt::format("target lists can have at most {} entries", kColumnsMax));
  }
  items.visible = items.all.size();
  std::set<std::string_view> names;
  const bool is_renamed = view_ != nullptr && !view_->column_names.empty();
  for (const Item& item : items.all) {  // the columns of a view must have unique names
    if (role != QueryRole::kView || is_renamed || names.insert(item.name).second) continue;
    return text_.error_at(item.at, SqlState::kDuplicateColumn, fmt::format("column \"{}\" specified more than once", item.name),
                          "rename one of them with AS");
  }
  WEIR_CHECK(add_order(query, scope, items));
  // As in PostgreSQL, the set-returning functions follow a sort that needs none of them, and the DISTINCT ON that it serves.
  const auto is_set = [&](size_t i) { return items.all[i].expr != nullptr && has_set_returning_call(*items.all[i].expr); };
  items.is_distinct_before_sets = rules().has_tool_queries && !items.distinct_on.empty() && !items.order.empty() &&
                                  std::ranges::any_of(first_columns(items.visible), is_set) &&
                                  std::ranges::none_of(items.distinct_on, is_set) &&
                                  std::ranges::none_of(items.order, is_set, &ResultOrder::column);
  if (role == QueryRole::kAdHoc) add_offset_order(query, scope, items);
  return items;
}

// Each key is a position in the select list, an output column name or an expression.
Result<void> QueryPlanner::add_order(const Select& query, const Scope& scope, Items& items) const {
  constexpr size_t kOrderKeysMax = 10'000;  // each is looked up among the others
  if (text_.budget() != nullptr && query.order.size() + query.distinct_on.size() > kOrderKeysMax) {
    return text_.error_at(query.at, SqlState::kTooManyColumns,
                          fmt::format("ORDER BY and DISTINCT ON can have at most {} keys", kOrderKeysMax));
  }
  // Identifies a column whatever its spelling, and any other expression by its text.
  const auto identity = [&](const Expr& expr) -> std::variant<size_t, std::string> {
    if (expr.kind != Expr::Kind::kName) return print(expr);
    const Result<std::optional<size_t>> column = scope.find(text_, expr);
    if (column && *column) return **column;
    return print(expr);
  };
  std::map<std::variant<size_t, std::string>, size_t> distinct_items;
  for (size_t i = 0; query.is_distinct && !query.order.empty() && rules().has_tool_queries && i < items.visible; ++i) {
    const Item& item = items.all[i];
    if (item.expr == nullptr) distinct_items.emplace(item.column, i);
    if (item.expr != nullptr) distinct_items.emplace(identity(*item.expr), i);
  }
  const auto place_of = [&](const Expr& expr, std::string_view clause) -> Result<size_t> {
    if (expr.kind == Expr::Kind::kNumber) return select_list_position(text_, expr, clause, items.visible);
    const bool is_name = expr.kind == Expr::Kind::kName && expr.words.size() == 1;
    const auto visible = std::ranges::find(items.all, is_name ? expr.words[0].text : std::string(), &Item::name);
    if (is_name && visible != items.all.end()) return static_cast<size_t>(visible - items.all.begin());
    // A key that repeats an item with random() means the value of that item.
    if (FunctionScope::current() != nullptr && FunctionScope::current()->may_call_random(expr)) {
      const std::string key = print(expr);
      const auto same = std::ranges::find_if(items.all, [&](const Item& item) { return item.expr && print(*item.expr) == key; });
      if (same != items.all.end()) return static_cast<size_t>(same - items.all.begin());
    }
    if (query.is_distinct) {
      if (const auto same = distinct_items.find(identity(expr)); same != distinct_items.end()) return same->second;
      return text_.error_at(expr.at, SqlState::kInvalidColumnReference,
                            fmt::format("for SELECT DISTINCT, {} expressions must appear in select list", clause),
                            "add it to the select list");
    }
    items.all.push_back({fmt::format("?order {}?", items.all.size()), &expr, 0, expr.at});
    return items.all.size() - 1;
  };
  for (const ExprPtr& by : query.distinct_on) {
    WEIR_TRY(const size_t column, place_of(*by, "DISTINCT ON"));
    items.distinct_on.push_back(column);
  }
  for (const OrderItem& by : query.order) {
    WEIR_TRY(const size_t column, place_of(*by.value, "ORDER BY"));
    items.order.push_back({column, sort_order_of(by)});
  }
  return {};
}

// Without ORDER BY, the records of a topic are returned in partition and offset order.
void QueryPlanner::add_offset_order(const Select& query, const Scope& scope, Items& items) const {
  const bool is_grouped = query.is_distinct || !query.distinct_on.empty() || !query.group_by.empty() || query.having != nullptr ||
                          std::ranges::any_of(items.all, [](const Item& item) { return item.expr && has_aggregate(*item.expr); });
  if (!scope.is_topic_log || !query.order.empty() || is_grouped) return;
  for (const std::string_view name : {"_partition", "_offset"}) {
    items.order.push_back({items.all.size(), {}});
    items.all.push_back({fmt::format("?order {}?", name), nullptr, *scope.schema->find(name), query.at});
  }
}

std::string default_column_name(const Expr& expr) {
  switch (expr.kind) {
    case Expr::Kind::kName: return expr.words.back().text;
    case Expr::Kind::kCall:
      return expr.words[0].text == "[]" ? default_column_name(*expr.operands[0]) : std::string(expr.words[0].bare());
    case Expr::Kind::kField: return expr.words[0].text;
    case Expr::Kind::kCase: return "case";
    case Expr::Kind::kExists: return "exists";
    case Expr::Kind::kArrayQuery: return "array";
    case Expr::Kind::kQuery: {
      const Select* query = expr.query.get();
      if (query->items.size() != 1 || query->items[0].value->kind == Expr::Kind::kStar) return "?column?";
      return query->items[0].name ? query->items[0].name->text : default_column_name(*query->items[0].value);
    }
    case Expr::Kind::kCast: {
      const std::string inner = default_column_name(*expr.operands[0]);
      return inner == "?column?" ? expr.type.name : inner;
    }
    default: return "?column?";
  }
}

}  // namespace weir::sql
