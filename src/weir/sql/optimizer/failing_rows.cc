#include "weir/sql/optimizer/failing_rows.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/core.h>

#include "weir/columnar/expression/conjuncts.h"
#include "weir/columnar/expression/failure.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/key_condition.h"

namespace weir::sql {
namespace {

// A call of random() counts as failing, and must stay in its step.
bool has_catchable_errors(const columnar::Expression& expression) { return expression.can_fail() && is_repeatable(expression); }

ExpressionPtr with_negation_moved(const ExpressionPtr& condition, bool is_negated) {
  const std::string_view name = condition->function();
  if (name == "not") return with_negation_moved(condition->operands()[0], !is_negated);
  if (name != "and" && name != "or") return is_negated ? checked_call("not", {condition}) : condition;
  std::vector<ExpressionPtr> operands;
  for (const ExpressionPtr& operand : condition->operands()) operands.push_back(with_negation_moved(operand, is_negated));
  return must_succeed(columnar::make_junction((name == "and") != is_negated ? "and" : "or", std::move(operands)));
}

}  // namespace

FailingRows FailingRows::of(PlanPtr plan) {
  FailingRows rows{std::move(plan)};
  for (const ExpressionPtr& column : columns_of(*rows.plan->schema)) rows.columns.push_back({column});
  return rows;
}

bool FailingRows::can_fail() const {
  return row_failure != nullptr || std::ranges::any_of(columns, [](const FailingValue& one) { return one.failure != nullptr; });
}

std::vector<ExpressionPtr> FailingRows::reporting_columns() const {
  std::vector<ExpressionPtr> reporting;
  reporting.reserve(columns.size());
  for (const auto& [value, failure] : columns)
    reporting.push_back(failure == nullptr ? value : columnar::make_unless_failed(value, failure));
  return reporting;
}

FailingValue FailingRows::value_of(const ExpressionPtr& expression) const {
  if (const std::optional<size_t> column = as_column(*expression)) return columns[*column];
  const ExpressionPtr value = expression->substitute(reporting_columns());
  if (!has_catchable_errors(*value)) return {value};
  return {columnar::make_value_or_null(value), columnar::make_failure_of(value)};
}

FailingValue FailingRows::condition_of(const ExpressionPtr& expression) const {
  if (expression == nullptr) return {};
  std::vector<ExpressionPtr> safe;
  std::vector<ExpressionPtr> failing;
  std::vector<ExpressionPtr> failures;
  for (const ExpressionPtr& part : columnar::conjuncts_of(with_inner_negations(expression->substitute(reporting_columns())))) {
    if (!has_catchable_errors(*part)) {
      safe.push_back(part);
      continue;
    }
    failing.push_back(columnar::make_true_or_failed(part));
    failures.push_back(columnar::make_failure_of(part));
  }
  safe.append_range(failing);
  return {must_succeed(columnar::make_junction("and", std::move(safe))), first_failure(std::move(failures))};
}

FailingRows FailingRows::moved_to(const PlanPtr& wider, size_t first) const {
  std::vector<ExpressionPtr> by = columns_of(*wider->schema);
  by.erase(by.begin(), by.begin() + static_cast<ptrdiff_t>(first));
  FailingRows moved{.plan = wider, .row_failure = substituted_failure(row_failure, by)};
  for (const auto& [value, failure] : columns) moved.columns.push_back({value->substitute(by), substituted_failure(failure, by)});
  return moved;
}

FailingRows FailingRows::computed(const columnar::Schema& schema) const {
  FailingRows result{.plan = {}, .columns = columns, .row_failure = row_failure};
  std::vector<ExpressionPtr*> parts;
  for (FailingValue& column : result.columns) parts.push_back(&column.value);
  for (FailingValue& column : result.columns) parts.push_back(&column.failure);
  parts.push_back(&result.row_failure);
  std::erase_if(parts, [](const ExpressionPtr* part) { return *part == nullptr; });
  std::vector<ExpressionPtr> expressions;
  expressions.reserve(parts.size());
  for (const ExpressionPtr* const part : parts) expressions.push_back(*part);
  std::vector<std::string> names = names_of_fields(schema);
  while (names.size() < parts.size()) names.push_back(added_column_name(names.size()));
  const auto map = std::make_shared<PlanNode>(*mapped(plan, std::move(expressions), std::move(names)));
  if (condition != nullptr && !is_true_literal(*condition)) map->condition = condition;
  for (size_t i = 0; i < parts.size(); ++i) *parts[i] = column_of(*map->schema, i);
  result.plan = map;
  return result;
}

FailingRows union_of_failing_rows(std::vector<FailingRows> parts, const columnar::Schema& schema) {
  const size_t width = parts.front().columns.size();
  const ExpressionPtr none = columnar::make_literal({{columnar::TypeKind::kText}, {}});
  for (size_t i = 0; i <= width; ++i) {
    const auto failure_in = [&](FailingRows& part) -> ExpressionPtr& {
      return i < width ? part.columns[i].failure : part.row_failure;
    };
    if (std::ranges::all_of(parts, [&](FailingRows& part) { return failure_in(part) == nullptr; })) continue;
    for (FailingRows& part : parts) {
      if (failure_in(part) == nullptr) failure_in(part) = none;
    }
  }
  std::vector<PlanPtr> inputs;
  for (FailingRows& part : parts) {
    part = part.computed(schema);
    inputs.push_back(part.plan);
  }
  if (inputs.size() > 1) parts.front().plan = union_all(std::move(inputs));
  return std::move(parts.front());
}

ExpressionPtr first_failure(std::vector<ExpressionPtr> failures) {
  std::erase(failures, nullptr);
  return failures.empty() ? nullptr : must_succeed(columnar::make_coalesce("coalesce", std::move(failures)));
}

ExpressionPtr failure_where(const ExpressionPtr& condition, const ExpressionPtr& failure) {
  if (failure == nullptr) return nullptr;
  return must_succeed(columnar::make_case({{condition, failure}}, nullptr));
}

ExpressionPtr substituted_failure(const ExpressionPtr& expression, const std::vector<ExpressionPtr>& by) {
  return expression == nullptr ? nullptr : expression->substitute(by);
}

std::string added_column_name(size_t position) { return fmt::format("?failure {}?", position); }

ExpressionPtr with_inner_negations(const ExpressionPtr& condition) {
  return condition->can_fail() ? with_negation_moved(condition, false) : condition;
}

}  // namespace weir::sql
