#include "weir/sql/pg_catalog/system_tables.h"

#include <algorithm>
#include <map>

#include "weir/base/assert.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/pg_catalog/system_rows.h"
#include "weir/sql/system_views.h"

namespace weir::sql {

ObjectPtr system_table(std::string_view name) {
  static const std::map<const SystemRelation*, ObjectPtr> objects = [] {
    std::map<const SystemRelation*, ObjectPtr> result;
    for (const SystemRelation& relation : system_relations()) {
      auto object = std::make_shared<Object>();
      object->kind = ObjectKind::kSystemTable;
      object->name = relation.full_name;
      object->hidden = relation.is_view ? 0 : std::size(kHiddenSystemColumns);
      object->plan = leaf(PlanNode::Kind::kView, std::string(latest_leaf_of(object->name)), schema_of(relation));
      object->has_key = relation.schema == kSystemViewSchema;
      for (size_t i = 0; object->has_key && i < system_view_key_size(object->name); ++i) object->key.push_back(i);
      result.emplace(&relation, std::move(object));
    }
    return result;
  }();
  const SystemRelation* const relation = system_relation(system_view_of_leaf(name));
  return relation == nullptr ? nullptr : objects.at(relation);
}

std::vector<columnar::Batch> rows_of_system_table(std::string_view name, const Catalog& catalog, columnar::TimestampUs now) {
  const SystemRelation* const relation = system_relation(name);
  WEIR_ASSERT(relation != nullptr, name);
  SystemRows rows(*relation, now);
  for (const auto& tables :
       {relation_tables(), key_tables(), type_tables(), server_tables(), session_tables(), information_schema_tables()}) {
    const auto found = std::ranges::find(tables, relation->full_name, &SystemTableFiller::table);
    if (found == tables.end()) continue;
    found->fill(OidMap(catalog), rows);
    break;
  }
  return rows.finish();
}

}  // namespace weir::sql
