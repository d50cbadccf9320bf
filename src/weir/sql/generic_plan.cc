#include "weir/sql/generic_plan.h"

#include <algorithm>

#include "weir/columnar/expression/generic_planning.h"
#include "weir/sql/conflict_action.h"
#include "weir/sql/pg_catalog/session_context.h"
#include "weir/sql/replayed_source.h"

namespace weir::sql {
namespace {

constexpr uint64_t kGenericPlanSizeMax = 4096;  // in steps and nodes of expressions
// Never part of a generic plan. It is not 0, which stands for a stored object.
constexpr columnar::TimestampUs kGenericPlanningTimeUs = 1;

bool is_parameter_type(const columnar::Type& type) {
  const columnar::TypeKind kind = type.kind == columnar::TypeKind::kArray ? type.element : type.kind;
  return kind != columnar::TypeKind::kUnknown && type.oid_alias == columnar::OidAlias::kNone;
}

bool is_reusable_step(const streams::PlanNode& step, uint64_t& size) {
  if (step.kind == streams::PlanNode::Kind::kTimeFilter || parse_leaf_name(step.name).as_of_us) return false;
  size += 1 + (step.condition == nullptr ? 0 : step.condition->size());
  for (const columnar::ExpressionPtr& column : step.columns) size += column->size();
  return size <= kGenericPlanSizeMax &&
         std::ranges::all_of(step.inputs, [&](const streams::PlanPtr& input) { return is_reusable_step(*input, size); });
}

bool is_reusable_query(const Prepared& statement) {
  const auto* const query = std::get_if<SelectRows>(&statement.what);
  uint64_t size = 0;
  return query != nullptr && query->backtest == nullptr && is_reusable_step(*query->plan, size);
}

bool is_reusable_write(const Prepared& statement) {
  const auto* const write = std::get_if<InsertRows>(&statement.what);
  if (write == nullptr) return false;
  uint64_t size = 0;
  const auto count = [&](std::span<const columnar::ExpressionPtr> expressions) {
    for (const columnar::ExpressionPtr& expression : expressions) size += expression == nullptr ? 0 : expression->size();
  };
  count(write->columns);
  count(write->returning);
  std::ranges::for_each(write->generic_rows, count);
  if (write->on_conflict != nullptr) {
    count(write->on_conflict->columns);
    count({&write->on_conflict->condition, 1});
  }
  if (write->kind == InsertRows::Kind::kInsert) return !write->query && size <= kGenericPlanSizeMax;
  return (write->kind == InsertRows::Kind::kUpdate || write->kind == InsertRows::Kind::kDelete) &&
         is_reusable_step(*write->query->plan, size);
}

std::optional<Prepared> prepare_reusable(std::string_view text, Catalog& catalog, std::vector<columnar::Type>& parameters,
                                         bool (*is_reusable)(const Prepared&)) {
  columnar::GenericPlanning planning;
  const auto plan = [&]() -> std::optional<Prepared> {
    Result<std::vector<Prepared>> all = prepare(text, catalog, &parameters, kGenericPlanningTimeUs);
    if (!all || all->size() != 1 || planning.is_rejected() || catalog.session()->has_effect_call()) return std::nullopt;
    if (!is_reusable(all->front())) return std::nullopt;
    return std::move(all->front());
  };
  if (!parameters.empty() && !(plan() && std::ranges::all_of(parameters, is_parameter_type))) return std::nullopt;
  planning.use_typed_parameters(parameters.size());
  return plan();
}

}  // namespace

std::optional<Prepared> prepare_generic(std::string_view text, Catalog& catalog, std::vector<columnar::Type>& parameters) {
  return prepare_reusable(text, catalog, parameters, &is_reusable_query);
}

std::optional<Prepared> prepare_generic_write(std::string_view text, Catalog& catalog, std::vector<columnar::Type>& parameters) {
  return prepare_reusable(text, catalog, parameters, &is_reusable_write);
}

}  // namespace weir::sql
