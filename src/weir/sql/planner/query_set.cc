// Plans UNION, INTERSECT, EXCEPT, VALUES, and the LIMIT of subqueries.
#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "weir/columnar/functions/function.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

namespace {

using columnar::Type;
using columnar::TypeKind;

std::string_view keyword_of(SetOperation operation) {
  return operation == SetOperation::kUnion ? "UNION" : operation == SetOperation::kExcept ? "EXCEPT" : "INTERSECT";
}

bool has_column_or_subquery(const ExprPtr& expr) {
  return expr->kind == Expr::Kind::kName || expr->query != nullptr || std::ranges::any_of(expr->operands, has_column_or_subquery);
}

PlanPtr distinct(PlanPtr plan) {
  const columnar::SchemaPtr schema = plan->schema;
  return grouped(std::move(plan), columns_of(*schema), {}, names_of_fields(*schema));
}

// Each row of `counts` as often as INTERSECT ALL or EXCEPT ALL returns it. The last two columns are its numbers in the right and
// in the left input.
PlanPtr repeated_by_counts(const PlanPtr& counts, bool is_wanted_in_both) {
  const size_t width = counts->schema->fields.size();
  const ExpressionPtr copies = checked_call(is_wanted_in_both ? "least" : "-",
                                            {column_of(*counts->schema, width - 1), column_of(*counts->schema, width - 2)});
  const ExpressionPtr one = columnar::make_literal({{TypeKind::kBigint}, int64_t{1}});
  return unnested(counts, {checked_call("generate_series", {one, copies})}, {"?copy?"}, false, false);
}

// The rows of `left` that are in `right` (INTERSECT) or are not (EXCEPT). Both inputs are grouped together by all columns.
PlanPtr intersect_or_except(const PlanPtr& left, const PlanPtr& right, bool is_wanted_in_both, bool is_all) {
  const auto marked = [](const PlanPtr& plan, bool is_right) {
    std::vector<ExpressionPtr> columns = columns_of(*plan->schema);
    columns.push_back(columnar::make_literal({{TypeKind::kBoolean}, is_right}));
    std::vector<std::string> names = names_of_fields(*plan->schema);
    names.emplace_back("?right?");
    return mapped(plan, std::move(columns), std::move(names));
  };
  const PlanPtr all = union_all({marked(left, false), marked(right, true)});
  const size_t count = left->schema->fields.size();
  const ExpressionPtr is_right = column_of(*all->schema, count);
  const auto any = [&](ExpressionPtr of) {
    return must_succeed(is_all ? columnar::make_aggregate("count", nullptr, false, std::move(of))
                               : columnar::make_aggregate("bool_or", std::move(of), false, nullptr));
  };
  std::vector<ExpressionPtr> keys = columns_of(*all->schema);
  keys.resize(count);
  std::vector<std::string> names = names_of_fields(*left->schema);
  names.emplace_back("?in right?");
  names.emplace_back("?in left?");
  const PlanPtr group = grouped(all, std::move(keys), {any(is_right), any(checked_call("not", {is_right}))}, std::move(names));
  const ExpressionPtr in_right = column_of(*group->schema, count);
  const ExpressionPtr in_left = column_of(*group->schema, count + 1);
  const PlanPtr kept = is_all ? repeated_by_counts(group, is_wanted_in_both)
                              : filtered(group, {in_left, is_wanted_in_both ? in_right : checked_call("not", {in_right})});
  std::vector<ExpressionPtr> columns = columns_of(*kept->schema);
  columns.resize(count);
  return mapped(kept, std::move(columns), names_of_fields(*left->schema));
}

}  // namespace

PlanPtr except_all(const PlanPtr& left, const PlanPtr& right) { return intersect_or_except(left, right, false, true); }

// Each branch is reduced to its visible and outer columns, cast to the common types.
Result<Query> QueryPlanner::plan_set_operation(const Select& query) {
  std::vector<Query> parts;
  for (const SetPart& part : query.parts) {
    WEIR_TRY(Query planned, plan_select(*part.query, QueryRole::kNested));
    if (!parts.empty() && planned.visible != parts[0].visible) {
      return text_.error_at(part.query->at, SqlState::kSyntaxError,
                            fmt::format("each {} query must have the same number of columns", keyword_of(part.operation)),
                            fmt::format("this query has {}, the first has {}", planned.visible, parts[0].visible));
    }
    parts.push_back(std::move(planned));
  }
  const size_t outer_columns = parts[0].outer_columns;
  const auto is_untyped = [](const Query& part, size_t column) {
    return column < part.is_untyped.size() && part.is_untyped[column];
  };
  std::vector<Type> types;
  for (size_t column = 0; column < parts[0].visible; ++column) {
    std::vector<ExpressionPtr> values;
    for (const Query& part : parts) {
      if (!is_untyped(part, column)) values.push_back(column_of(*part.plan->schema, column));
    }
    if (values.empty()) values.push_back(column_of(*parts[0].plan->schema, column));
    WEIR_TRY(types.emplace_back(), text_.locate(query.parts[1].at, columnar::common_type("UNION", values)));
  }
  for (size_t i = 0; i < parts.size(); ++i) {  // untyped literals take the types of the other branches
    if (std::ranges::find(parts[i].is_untyped, true) == parts[i].is_untyped.end()) continue;
    target_types_ = &types;
    WEIR_TRY(parts[i], plan_select(*query.parts[i].query, QueryRole::kNested));
  }
  const std::vector<std::string> names = names_of_fields(*parts[0].plan->schema);
  const auto aligned = [&](const Query& part) -> Result<PlanPtr> {
    std::vector<ExpressionPtr> columns;
    std::vector<std::string> visible(names.begin(), names.begin() + static_cast<ptrdiff_t>(types.size()));
    for (size_t i = 0; i < types.size(); ++i) {
      WEIR_TRY(ExpressionPtr column, columnar::make_cast(column_of(*part.plan->schema, i), types[i], true));
      columns.push_back(std::move(column));
    }
    const size_t first = part.plan->schema->fields.size() - outer_columns;
    for (size_t i = 0; i < outer_columns; ++i) {
      columns.push_back(column_of(*part.plan->schema, first + i));
      visible.push_back(fmt::format("?outer {}?", i));
    }
    return mapped(part.plan, std::move(columns), std::move(visible));
  };
  WEIR_TRY(PlanPtr all, aligned(parts[0]));
  for (size_t i = 1; i < parts.size(); ++i) {
    const SetPart& part = query.parts[i];
    WEIR_TRY(PlanPtr next, aligned(parts[i]));
    if (part.operation == SetOperation::kUnion) {
      // Consecutive UNIONs become one step.
      const bool extends_union = all->kind == PlanNode::Kind::kUnion;
      std::vector<PlanPtr> inputs = extends_union ? all->inputs : std::vector{all};
      inputs.push_back(std::move(next));
      all = union_all(std::move(inputs));
      const bool is_last =
          i + 1 == parts.size() || query.parts[i + 1].operation != SetOperation::kUnion || query.parts[i + 1].is_all;
      if (!part.is_all && is_last) all = distinct(std::move(all));
    } else if (part.is_all && !rules().has_tool_queries) {
      return text_.error_at(part.at, SqlState::kFeatureNotSupported,
                            fmt::format("{} ALL is not supported", keyword_of(part.operation)), "remove ALL");
    } else {
      all = intersect_or_except(all, next, part.operation == SetOperation::kIntersect, part.is_all);
    }
  }
  Query result{.plan = std::move(all), .visible = types.size(), .outer_columns = outer_columns, .names = parts[0].names};
  if (parts.size() == 1) result.is_single_row = parts[0].is_single_row;
  return result;
}

// VALUES: builds one array per column and unnests them together.
Result<Query> QueryPlanner::plan_values(const Select& query) {
  const auto is_computed = [](const std::vector<ExprPtr>& row) { return std::ranges::any_of(row, has_column_or_subquery); };
  const bool has_inputs = rules().has_tool_queries && std::ranges::any_of(query.rows, is_computed);
  Input source{.query = {.plan = leaf(PlanNode::Kind::kView, "", std::make_shared<const columnar::Schema>())},
               .scope = Scope::empty()};
  if (has_inputs) join_outer_domain(source);
  ClausePlanner clause_planner(*this, has_inputs ? outer_ : nullptr, false, "VALUES");
  const size_t count = query.rows.front().size();
  std::vector<ExpressionPtr> arrays;
  std::vector<std::string> names;
  std::vector<std::pair<size_t, Type>> array_columns;
  for (size_t column = 0; column < count; ++column) {
    std::vector<ExpressionPtr> values;
    for (const std::vector<ExprPtr>& row : query.rows) {
      WEIR_TRY(ExpressionPtr value, Binder(text_, source.scope, "VALUES", nullptr, &clause_planner).value(*row[column]));
      if (!has_inputs && !clause_planner.is_empty())
        return text_.error_at(row[column]->at, SqlState::kFeatureNotSupported, "subqueries are not supported in VALUES",
                              "use SELECT ... UNION SELECT ...");
      values.push_back(std::move(value));
    }
    // An array cannot hold arrays: it holds their text, which is cast back for each row.
    const auto is_array = [](const ExpressionPtr& value) { return value->type().kind == TypeKind::kArray; };
    if (std::ranges::any_of(values, is_array)) {
      const Result<Type> type = columnar::common_type("VALUES", values);
      if (!type) return text_.error_at(query.rows.front()[column]->at, type.error());
      // common_type() lets an array follow jsonb, to which it can be converted. Its text cannot.
      if (type->kind != TypeKind::kArray && rules().rejects_mixed_array_values) {
        const Type array = (*std::ranges::find_if(values, is_array))->type();
        return text_.error_at(query.rows.front()[column]->at, SqlState::kDatatypeMismatch,
                              fmt::format("VALUES types {} and {} cannot be matched", name_of(*type), name_of(array)));
      }
      array_columns.emplace_back(column, *type);
      for (ExpressionPtr& value : values) {
        WEIR_TRY(value, columnar::make_cast(std::move(value), {TypeKind::kText}));
      }
    }
    WEIR_TRY(arrays.emplace_back(),
             text_.locate(query.rows.front()[column]->at, columnar::make_call("array", std::move(values))));
    names.push_back(fmt::format("column{}", column + 1));
  }
  PlanPtr rows = source.query.plan;
  if (!clause_planner.is_empty()) {
    const std::vector<ExpressionPtr> by = columns_of(*rows->schema);
    rows = clause_planner.apply(std::move(rows), by);
    for (ExpressionPtr& array : arrays) array = array->substitute(by);
  }
  if (positions_.in_result) names.push_back(generate_column_name("position"));
  Input input{.query = {.plan = unnested(rows, std::move(arrays), names, positions_.in_result, false), .visible = count},
              .scope = {}};
  if (positions_.in_result) input.query.order = {{count, {}}};
  if (!array_columns.empty() || has_inputs) {
    std::vector<ExpressionPtr> columns = columns_of(*input.query.plan->schema);
    columns.erase(columns.begin(), columns.begin() + static_cast<ptrdiff_t>(rows->schema->fields.size()));
    for (const auto& [column, type] : array_columns) {
      WEIR_TRY(columns[column], columnar::make_cast(columns[column], type));
    }
    input.query.outer_columns = source.query.outer_columns;
    for (size_t i = 0; i < input.query.outer_columns; ++i) {
      columns.push_back(column_of(*input.query.plan->schema, i));
      names.push_back(generate_column_name("outer"));
    }
    input.query.plan = mapped(std::move(input.query.plan), std::move(columns), names);
  }
  input.scope = Scope::of("", input.query.plan->schema, count);
  if (!has_inputs) join_outer_domain(input);
  names.resize(count);
  input.query.names = std::move(names);
  return std::move(input.query);
}

// The ORDER BY of a set operation or of VALUES can refer only to output columns.
Result<Query> QueryPlanner::order_set_result(const Select& query, QueryRole role, Query result) {
  WEIR_CHECK(check_order(query, role));
  for (const OrderItem& by : query.order) {
    const Expr& expr = *by.value;
    size_t column = result.visible;
    if (expr.kind == Expr::Kind::kNumber) {
      const std::string& written = expr.words[0].text;
      if (rules().checks_set_order_position) column = 0;
      std::from_chars(written.data(), written.data() + written.size(), column);
      if (--column >= result.visible) {
        return text_.error_at(expr.at, SqlState::kInvalidColumnReference,
                              fmt::format("ORDER BY position {} is not in select list", written),
                              fmt::format("number of columns: {}", result.visible));
      }
    } else if (expr.kind == Expr::Kind::kName && expr.words.size() == 1) {
      column = static_cast<size_t>(std::ranges::find(result.names, expr.words[0].text) - result.names.begin());
      if (column >= result.visible) {
        return text_.error_at(expr.at, SqlState::kUndefinedColumn,
                              fmt::format("column \"{}\" does not exist", expr.words[0].text),
                              suggest_names(expr.words[0].text, {result.names.begin(), result.names.end()}));
      }
    }
    if (column >= result.visible) {
      return text_.error_at(expr.at, SqlState::kFeatureNotSupported, "invalid UNION/INTERSECT/EXCEPT ORDER BY clause",
                            "use output column names or numbers, or SELECT * FROM (... UNION ...) ORDER BY ...");
    }
    result.order.push_back({column, sort_order_of(by)});
  }
  if (role == QueryRole::kAdHoc) return result;
  WEIR_TRY(const Limits wanted, limits(query));
  if (wanted.limit || wanted.offset > 0) result.plan = apply_limits(result, wanted);
  return result;
}

// LIMIT and OFFSET are constant integers. NULL is the same as omitting the clause.
Result<QueryPlanner::Limits> QueryPlanner::limits(const Select& query) const {
  const auto count_of = [&](const ExprPtr& expr, std::string_view clause) -> Result<std::optional<uint64_t>> {
    if (expr == nullptr) return std::nullopt;
    const Scope no_columns = Scope::empty();
    WEIR_TRY(const ExpressionPtr bound, Binder(text_, no_columns, clause).value(*expr));
    const Result<ExpressionPtr> whole = columnar::make_cast(bound, {TypeKind::kBigint});
    if (!whole && whole.error().sql_state() == SqlState::kCannotCoerce) {
      return text_.error_at(expr->at, SqlState::kDatatypeMismatch,
                            fmt::format("argument of {} must be type bigint, not type {}", clause, name_of(bound->type())));
    }
    WEIR_TRY(const columnar::Value value, constant_at(text_, expr->at, whole));
    if (value.is_null()) return std::nullopt;
    const int64_t count = std::get<int64_t>(value.datum);
    if (count < 0)
      return text_.error_at(
          expr->at, clause == "LIMIT" ? SqlState::kInvalidRowCountInLimitClause : SqlState::kInvalidRowCountInResultOffsetClause,
          fmt::format("{} must not be negative", clause));
    return static_cast<uint64_t>(count);
  };
  Limits wanted;
  WEIR_TRY(wanted.limit, count_of(query.limit, "LIMIT"));
  WEIR_TRY(const std::optional<uint64_t> offset, count_of(query.offset, "OFFSET"));
  wanted.offset = offset.value_or(0);
  record_row_limit(catalog_, wanted.limit, wanted.offset);
  return wanted;
}

PlanPtr QueryPlanner::apply_limits(const Query& query, const Limits& limits) const {
  return top_n(query.plan, outer_columns_of(query), sort_keys_of(*query.plan->schema, query.order), limits.offset, limits.limit);
}

}  // namespace weir::sql
