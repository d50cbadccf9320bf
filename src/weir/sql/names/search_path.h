// The settings of a session that decide what the names and defaults of its statements mean. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/catalog.h"
#include "weir/sql/pg_catalog/session_context.h"

namespace weir::sql {

// The default of the option append_only, for tables without a primary key.
inline constexpr std::string_view kAppendOnlySetting = "weir.default_append_only";

struct NameRules {
  // The schemas of search_path, whether or not they exist, without the system schemas. Empty if that is only public.
  std::vector<std::string> path = {};
  std::optional<SchemaLoad> load = {};
  bool has_append_only_default = true;
  bool is_unit = false;  // the text is a file, which can be loaded again

  bool is_default() const { return path.empty() && has_append_only_default; }
};

// `session` may be null.
NameRules name_rules_of(const SessionContext* session, std::string_view user);
// The existing schemas of the catalog's session, in their order. Public is the last unless the path names it.
std::vector<std::string> searched_schemas_of(const Catalog& catalog);

}  // namespace weir::sql
