// The first step of a change: finds the unit that a text replaces, and resolves the text's names.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/ddl/unit_name.h"
#include "weir/sql/names/resolved_text.h"

namespace weir::engine {

struct ChangeText {
  std::string original;
  Owner author;
  std::optional<sql::SchemaLoad> load = {};
  UnitChoice unit = {};
  std::vector<std::string> creates = {};  // known only for a unit
  RemainingObjects rest = {};
  sql::ResolvedText resolved = {};
};

// The caller holds the DDL lock. Without a role in the session, the role that owns the replaced objects remains their owner.
//
// Errors: those of Privileges::author_of() and sql::resolve_names().
Task<Result<ChangeText>> read_change_text(EngineContext* context, const ObjectStore* store, Privileges* privileges,
                                          std::string sql, const ExecuteOptions* options, const auth::Caller* caller);

}  // namespace weir::engine
