#include "weir/sql/pg_catalog/system_relations.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/sql/pg_catalog/system_columns.h"
#include "weir/sql/system_views.h"

namespace weir::sql {
namespace {

struct ColumnList {
  std::string_view schema;
  std::string_view text;
  bool is_view;
  std::string_view type;  // the default column type
};

// The base types of information_schema's domains, and a substitute for the only composite column type.
constexpr std::pair<std::string_view, std::string_view> kDomains[] = {
    {"sql_identifier", "name"}, {"character_data", "varchar"}, {"cardinal_number", "int4"},
    {"yes_or_no", "varchar"},   {"time_stamp", "timestamptz"}, {"pg_statistic[]", "text[]"},
};

const SystemType* column_type(std::string_view name) {
  const auto domain = std::ranges::find(kDomains, name, &std::pair<std::string_view, std::string_view>::first);
  const SystemType* const type = system_type(domain == std::end(kDomains) ? name : domain->second);
  WEIR_ASSERT(type != nullptr, name);
  return type;
}

SystemColumn column_from(std::string_view word, const ColumnList& list) {
  const bool is_nullable = list.is_view || word.ends_with('?');
  if (word.ends_with('?')) word.remove_suffix(1);
  const size_t colon = word.find(':');
  return {word.substr(0, colon), column_type(colon == word.npos ? list.type : word.substr(colon + 1)), is_nullable};
}

void add_relations(const ColumnList& list, std::vector<SystemRelation>& relations) {
  for (const std::string_view word : nonempty_parts(list.text, " \n")) {
    const size_t equals = word.find('=');
    if (equals == std::string_view::npos) {
      relations.back().columns.push_back(column_from(word, list));
      continue;
    }
    const std::string_view name = word.substr(0, equals);
    const int64_t oid = parse_integer<int64_t>(word.substr(equals + 1)).value_or(0);
    relations.push_back({fmt::format("{}.{}", list.schema, name), list.schema, name, oid, list.is_view, {}});
  }
}

}  // namespace

std::span<const SystemRelation> system_relations() {
  static const std::vector<SystemRelation> relations = [] {
    std::vector<SystemRelation> result;
    add_relations({kCatalogSchema, kCatalogTables, false, "oid"}, result);
    add_relations({kCatalogSchema, kCatalogViews, true, "name"}, result);
    add_relations({kCatalogSchema, kCatalogTableFunctions, true, "text"}, result);
    add_relations({kInformationSchema, kInformationSchemaTables, false, "sql_identifier"}, result);
    add_relations({kInformationSchema, kInformationSchemaViews, true, "sql_identifier"}, result);
    add_relations({kSystemViewSchema, kSystemViewColumns, true, "int8"}, result);
    return result;
  }();
  return relations;
}

const SystemRelation* system_relation(std::string_view name) {
  static const std::map<std::string_view, const SystemRelation*> by_name = [] {
    std::map<std::string_view, const SystemRelation*> result;
    for (const SystemRelation& relation : system_relations()) {
      result.emplace(relation.full_name, &relation);
      if (relation.schema == kCatalogSchema) result.emplace(relation.name, &relation);
    }
    return result;
  }();
  const auto found = by_name.find(name);
  return found == by_name.end() ? nullptr : found->second;
}

}  // namespace weir::sql
