#include "weir/sql/names/search_path.h"

#include <algorithm>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/sql/schema_names.h"

namespace weir::sql {

NameRules name_rules_of(const SessionContext* session, std::string_view user) {
  NameRules rules;
  if (session == nullptr) return rules;
  const auto append_only = session->settings.find(kAppendOnlySetting);
  rules.has_append_only_default = append_only == session->settings.end() || append_only->second == "on";
  rules.load = session->load;
  if (rules.load) rules.path = {rules.load->schema};
  const auto setting = session->settings.find("search_path");
  if (rules.load || setting == session->settings.end()) return rules;
  for (std::string_view rest = setting->second; !rest.empty();) {
    std::string_view schema = trim(take_part(rest, ','), " \t\"");
    if (schema == "$user") schema = user;
    if (!schema.empty() && !is_system_schema(schema) && !schema.starts_with("pg_")) rules.path.emplace_back(schema);
  }
  if (rules.path.size() == 1 && rules.path.front() == kPublicSchema) rules.path.clear();
  return rules;
}

std::vector<std::string> searched_schemas_of(const Catalog& catalog) {
  std::vector<std::string> schemas;
  for (std::string& schema : name_rules_of(catalog.session().get(), catalog.user()).path) {
    if (!catalog.has_schema(schema)) schema = ascii_lower(schema);  // the setting has lost its quotes
    if ((schema == kPublicSchema || catalog.has_schema(schema)) && !std::ranges::contains(schemas, schema))
      schemas.push_back(std::move(schema));
  }
  if (!std::ranges::contains(schemas, kPublicSchema)) schemas.emplace_back(kPublicSchema);
  return schemas;
}

}  // namespace weir::sql
