// Plans MATCH_RECOGNIZE: a map to the columns that it uses, the kMatch step, and a map that computes the measures.
#include <algorithm>
#include <memory>
#include <set>

#include <fmt/format.h>

#include "weir/sql/binder/expression/pattern_binder.h"
#include "weir/sql/parser/match_syntax.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"

namespace weir::sql {
namespace {

// Selects `columns` of `input` under the names of `schema`, then the partition in column `position` and the offset after it.
PlanPtr select_with_position(PlanPtr input, std::vector<ExpressionPtr> columns, const columnar::Schema& schema, size_t position,
                             ExpressionPtr condition = nullptr) {
  std::vector<std::string> names = names_of_fields(schema);
  std::set<std::string> taken(names.begin(), names.end());
  for (const char* const name : {"_partition", "_offset"}) {
    columns.push_back(column_of(*input->schema, position++));
    names.push_back(unique_name(name, taken));
  }
  auto map = std::make_shared<PlanNode>(*mapped(std::move(input), std::move(columns), std::move(names)));
  map->condition = std::move(condition);
  return map;
}

struct PositionedPlan {
  PlanPtr plan;         // its columns begin with the original ones; null if its rows are not those of records
  size_t position = 0;  // the column with the partition; the next one has the offset
};

// Finds the record of each row of `plan`; in a join, that of the left row.
PositionedPlan with_record_position(const PlanPtr& plan) {
  using Kind = PlanNode::Kind;
  const size_t width = plan->schema->fields.size();
  if (plan->kind == Kind::kSource || plan->kind == Kind::kUpsert)
    return {plan, width - streams::kHiddenColumns + static_cast<size_t>(streams::HiddenColumn::kPartition)};
  if (plan->kind == Kind::kUnion) {
    std::vector<PlanPtr> branches;
    for (const PlanPtr& branch : plan->inputs) {
      const PositionedPlan one = with_record_position(branch);
      if (one.plan == nullptr) return {};
      branches.push_back(select_with_position(one.plan, columns_of(*branch->schema), *plan->schema, one.position));
    }
    return {union_all(std::move(branches)), width};
  }
  if (plan->kind != Kind::kMap && plan->kind != Kind::kJoin && plan->kind != Kind::kUnnest && plan->kind != Kind::kWindow)
    return {};
  const PositionedPlan input = with_record_position(plan->inputs[0]);
  if (input.plan == nullptr) return {};
  if (plan->kind == Kind::kMap)
    return {select_with_position(input.plan, plan->columns, *plan->schema, input.position, plan->condition), width};
  if (input.plan == plan->inputs[0]) return {plan, input.position};
  // The step passes the two new columns on, before its own.
  const auto first = static_cast<ptrdiff_t>(input.position);
  const columnar::SchemaPtr named =
      extended(plan, {column_of(*input.plan->schema, input.position), column_of(*input.plan->schema, input.position + 1)},
               {"_partition", "_offset"})
          ->schema;
  columnar::Schema schema = *named;
  std::rotate(schema.fields.begin() + first, schema.fields.end() - 2, schema.fields.end());
  std::vector<ExpressionPtr> columns = columns_of(schema);
  columns.erase(columns.begin() + first, columns.begin() + first + 2);
  auto step = std::make_shared<PlanNode>(*plan);
  step->inputs[0] = input.plan;
  step->schema = std::make_shared<const columnar::Schema>(std::move(schema));
  if (step->condition != nullptr) step->condition = step->condition->substitute(columns);
  return {select_with_position(step, std::move(columns), *plan->schema, input.position), width};
}

class MatchPlanner {
 public:
  MatchPlanner(QueryPlanner& planner, const MatchRecognizeClause& clause, const PlanPtr& input, Scope scope)
      : text_(planner.text()),
        clause_(clause),
        context_(planner, nullptr, false, "MATCH_RECOGNIZE"),
        records_(with_record_position(input)),
        input_(extended(records_.plan != nullptr ? records_.plan : input,
                        {columnar::make_literal({{columnar::TypeKind::kBigint}, int64_t{0}})}, {std::string(kMatchPosition)})),
        scope_(std::move(scope)),
        pattern_(clause.pattern) {
    scope_.schema = input_->schema;
    scope_.columns.push_back({.name = std::string(kMatchPosition), .column = position_column(), .is_visible = false});
  }

  Result<PlanPtr> plan() {
    WEIR_TRY(const size_t time, time_column());
    PatternBinder binder(text_, scope_, pattern_, time, context_);
    WEIR_CHECK(bind_order(time, binder));
    WEIR_CHECK(bind_results(time, binder));
    WEIR_CHECK(bind_pattern(binder));
    std::vector<ExpressionPtr> stored;
    std::vector<std::string> names;
    for (const size_t column : binder.stored_columns()) {
      if (column == position_column()) pattern_.position_column = stored.size();
      stored.push_back(column_of(*input_->schema, column));
      names.push_back(input_->schema->fields[column].name);
    }
    step_.inputs = {mapped(input_, std::move(stored), std::move(names))};
    step_.pattern = std::make_shared<const streams::RowPattern>(std::move(pattern_));
    return mapped(std::make_shared<const PlanNode>(std::move(step_)), std::move(columns_), std::move(names_));
  }

 private:
  size_t position_column() const { return input_->schema->fields.size() - 1; }

  Result<size_t> input_column(const Expr& expr, std::string_view clause) const {
    if (expr.kind == Expr::Kind::kName) return Binder(text_, scope_, clause).column(expr);
    return text_.error_at(expr.at, SqlState::kFeatureNotSupported,
                          fmt::format("{} of MATCH_RECOGNIZE supports only columns", clause), "compute the value in a subquery");
  }

  Result<size_t> time_column() const {
    const OrderItem& first = clause_.order.front();
    WEIR_TRY(const size_t time, input_column(*first.value, "ORDER BY"));
    const columnar::TypeKind kind = input_->schema->fields[time].type.kind;
    if (!first.is_descending && (kind == columnar::TypeKind::kTimestamp || kind == columnar::TypeKind::kTimestamptz)) return time;
    return text_.error_at(first.value->at, SqlState::kFeatureNotSupported,
                          "ORDER BY of MATCH_RECOGNIZE must begin with a timestamp in ascending order",
                          "use the event time column");
  }

  Result<void> bind_order(size_t time, PatternBinder& binder) {
    step_.time_column = columns_read(*binder.stored(time)).front();
    for (const OrderItem& item : std::span(clause_.order).subspan(1)) {
      WEIR_TRY(const size_t column, input_column(*item.value, "ORDER BY"));
      step_.order.push_back({binder.stored(column), sort_order_of(item)});
    }
    if (records_.plan == nullptr) return {};
    for (const size_t column : {records_.position, records_.position + 1}) {
      if (std::ranges::count(binder.stored_columns(), column) == 0) step_.order.push_back({binder.stored(column), {}});
    }
    return {};
  }

  Result<void> add_result(const Identifier& name, ExpressionPtr value) {
    if (std::ranges::count(names_, name.text) > 0)
      return text_.error_at(name.at, SqlState::kDuplicateColumn,
                            fmt::format("column \"{}\" specified more than once", name.text));
    names_.push_back(name.text);
    columns_.push_back(std::move(value));
    return {};
  }

  Result<void> bind_results(size_t time, PatternBinder& binder) {
    PatternBinder::Values results;
    for (const ExprPtr& key : clause_.partition) {
      WEIR_TRY(const size_t column, input_column(*key, "PARTITION BY"));
      WEIR_CHECK(add_result(key->words.back(), binder.bind_column(column, true, results)));
      if (step_.columns.size() < results.values.size()) step_.columns.push_back(binder.stored(column));
    }
    binder.bind_column(time, false, results);
    for (const auto& [name, measure] : clause_.measures) {
      WEIR_TRY(ExpressionPtr value, binder.bind(*measure, "MEASURES", results));
      WEIR_CHECK(add_result(name, std::move(value)));
    }
    if (names_.empty())
      return text_.error_at(clause_.at, SqlState::kSyntaxError, "MATCH_RECOGNIZE has no columns", "add PARTITION BY or MEASURES");
    pattern_.results = std::move(results.values);
    step_.schema = std::make_shared<const columnar::Schema>(std::move(results.schema));
    return {};
  }

  Result<void> bind_pattern(PatternBinder& binder) {
    for (size_t i = 0; i < pattern_.variables.size(); ++i) {
      streams::PatternVariable& variable = pattern_.variables[i];
      PatternBinder::Values values;
      variable.condition = columnar::make_literal({{columnar::TypeKind::kBoolean}, true});
      if (clause_.conditions[i] != nullptr) {
        WEIR_TRY(variable.condition, binder.bind(*clause_.conditions[i], "DEFINE", values));
      }
      variable.values = std::move(values.values);
      if (!variable.is_possessive() || !is_true_literal(*variable.condition)) continue;
      return text_.error_at(
          clause_.at, SqlState::kFeatureNotSupported,
          fmt::format("the pattern can never match, because greedy variable \"{}\" takes every row", variable.name),
          fmt::format("give it a condition, or make it reluctant: {}{}?", variable.name, variable.quantifier()));
    }
    if (clause_.within == nullptr) return {};
    const Scope none = Scope::empty();
    WEIR_TRY(const ExpressionPtr within, Binder(text_, none, "WITHIN").value(*clause_.within));
    const columnar::Value* const length = within->literal();
    WEIR_TRY(pattern_.within_us,
             bind_duration(text_, clause_.within->at, length != nullptr ? *length : columnar::Value(), false));
    return {};
  }

  const SourceText& text_;
  const MatchRecognizeClause& clause_;
  ClausePlanner context_;
  PositionedPlan records_;
  PlanPtr input_;
  Scope scope_;
  streams::RowPattern pattern_;
  PlanNode step_{.kind = PlanNode::Kind::kMatch};
  // Of the result.
  std::vector<ExpressionPtr> columns_;
  std::vector<std::string> names_;
};

}  // namespace

Result<QueryPlanner::Input> QueryPlanner::plan_match(const MatchRecognizeClause& clause, const Input& input) {
  if (!rules().has_step_methods)  // the step has no general operator
    return text_.error_at(clause.at, SqlState::kFeatureNotSupported, "MATCH_RECOGNIZE cannot be part of a plan of release 0.2.0");
  WEIR_CHECK(check_plan(text_, clause.at, *input.query.plan));
  WEIR_TRY(const PlanPtr plan, MatchPlanner(*this, clause, input.query.plan, input.scope).plan());
  const size_t width = plan->schema->fields.size();
  return Input{.query = {.plan = plan, .visible = width}, .scope = Scope::of("", plan->schema, width)};
}

}  // namespace weir::sql
