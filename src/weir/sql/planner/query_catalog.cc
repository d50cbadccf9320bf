// What only queries of pg_catalog need: its types in results, and WITH RECURSIVE.
#include <algorithm>

#include "weir/columnar/expression/lookup.h"
#include "weir/sql/pg_catalog/system_relations.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {
namespace {

constexpr std::string_view kNoRecursion = "WITH RECURSIVE is not supported";

class RecursionFailure final : public columnar::Lookup {
 public:
  bool accepts_nulls() const override { return true; }
  Result<columnar::Value> find(std::span<const columnar::Value>) const override {
    return fail(SqlState::kFeatureNotSupported, std::string(kNoRecursion));
  }
};

const SystemRelation* catalog_relation(std::string_view name) {
  const SystemRelation* const relation = system_relation(name);
  return relation != nullptr && relation->schema == kCatalogSchema ? relation : nullptr;
}

bool reads_only_catalogs(const PlanNode& plan) {
  if (plan.inputs.empty()) return catalog_relation(plan.name) != nullptr;
  return std::ranges::all_of(plan.inputs, [](const PlanPtr& input) { return reads_only_catalogs(*input); });
}

CatalogType catalog_type_at(const Scope& scope, size_t column) {
  const auto found = std::ranges::find(scope.columns, column, &ScopeColumn::column);
  return found == scope.columns.end() ? CatalogType::kNone : found->catalog_type;
}

}  // namespace

void set_catalog_types(Scope& scope, const Object& object) {
  const SystemRelation* const relation = object.kind == ObjectKind::kSystemTable ? catalog_relation(object.name) : nullptr;
  for (size_t i = 0; relation != nullptr && i < relation->columns.size(); ++i) {
    const std::string_view type = relation->columns[i].type->name;
    scope.columns[i].catalog_type = type == "oid" ? CatalogType::kOid : type == "name" ? CatalogType::kName : CatalogType::kNone;
  }
}

void set_catalog_types(Scope& scope, const Query& query) {
  for (size_t i = 0; i < query.catalog_types.size(); ++i) scope.columns[i].catalog_type = query.catalog_types[i];
}

CatalogType catalog_type_of(const SourceText& text, const Scope& scope, const Expr& expr) {
  if (expr.kind == Expr::Kind::kCast)
    return expr.type.name == "oid" && !expr.type.is_array ? CatalogType::kOid : CatalogType::kNone;
  if (expr.kind == Expr::Kind::kCall && expr.words[0].text == "array_agg" && expr.operands.size() == 1)
    return catalog_type_of(text, scope, *expr.operands[0]) == CatalogType::kName ? CatalogType::kNames : CatalogType::kNone;
  if (expr.kind != Expr::Kind::kName) return CatalogType::kNone;
  const Result<std::optional<size_t>> column = scope.find(text, expr);
  return column && *column ? catalog_type_at(scope, **column) : CatalogType::kNone;
}

std::vector<CatalogType> QueryPlanner::catalog_types_of(const Items& items, const Scope& scope) const {
  std::vector<CatalogType> types;
  if (std::ranges::all_of(scope.columns, [](const ScopeColumn& column) { return column.catalog_type == CatalogType::kNone; }))
    return types;
  for (const Item& item : std::span(items.all).first(items.visible))
    types.push_back(item.expr == nullptr ? catalog_type_at(scope, item.column) : catalog_type_of(text_, scope, *item.expr));
  return types;
}

Result<PlanPtr> with_catalog_types(PlanPtr plan, const std::vector<CatalogType>& types) {
  if (std::ranges::none_of(types, [](CatalogType type) { return type == CatalogType::kOid || type == CatalogType::kNames; }))
    return plan;
  if (plan->kind != PlanNode::Kind::kMap) plan = mapped(plan, columns_of(*plan->schema), names_of_fields(*plan->schema));
  auto map = std::make_shared<PlanNode>(*plan);
  columnar::Schema schema = *plan->schema;
  for (size_t i = 0; i < types.size(); ++i) {
    columnar::Type& type = schema.fields[i].type;
    if (types[i] == CatalogType::kOid && type.kind == columnar::TypeKind::kBigint) type.oid_alias = columnar::OidAlias::kPlainOid;
    if (types[i] == CatalogType::kNames && type.element == columnar::TypeKind::kText)
      type.oid_alias = columnar::OidAlias::kNameArray;
    if (type == plan->schema->fields[i].type) continue;
    WEIR_TRY(map->columns[i], columnar::make_cast(map->columns[i], type));
  }
  map->schema = std::make_shared<const columnar::Schema>(std::move(schema));
  return PlanPtr(std::move(map));
}

// Tools such as pg_dump search recursively from kinds of objects that Weir does not have. A recursion that starts without rows
// ends without rows. The limits keep other conditions from being applied before the check.
Result<PlanPtr> QueryPlanner::plan_recursion(Span at, const PlanPtr& start) const {
  if (start->schema->fields.empty() || !reads_only_catalogs(*start))
    return text_.error_at(at, SqlState::kFeatureNotSupported, std::string(kNoRecursion), "a query cannot refer to itself");
  const PlanPtr first = top_n(start, {}, {}, 0, 1);
  WEIR_TRY(ExpressionPtr check, columnar::make_lookup("recursion", columns_of(*first->schema), {columnar::TypeKind::kBoolean},
                                                      std::make_shared<RecursionFailure>()));
  return top_n(filtered(first, {std::move(check)}), {}, {}, 0, 1);
}

}  // namespace weir::sql
