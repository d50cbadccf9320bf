// Translates roles and privileges into ACLs, and back (docs/roles.md). Performs no I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/acl_set.h"
#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/visible_objects.h"
#include "weir/engine/statement_result.h"
#include "weir/sql/access_change.h"

namespace weir::engine {

struct GrantPlan {
  Acls added = {};
  Acls removed = {};
  Warnings warnings = {};
  Warnings notices = {};
};

bool has_role(const Acls& acls, const std::string& role);

// `grantees` are those of `change`, as principals. `topics` are those of the cluster, if the statement grants privileges.
//
// Errors: 42704 and 42710 for a role that is missing or exists; 42809 for a grantee of the wrong kind; 55000 if the
// privileges on a topic would also apply to an object that the statement does not name, or those on a schema to a dropped table's
// rows.
Result<GrantPlan> plan_access_change(const sql::AccessChange& change, const std::vector<auth::Principal>& grantees,
                                     const Acls& acls, const Objects& objects, const Names& topics);

// The privileges that were granted on single relations, and are still enough to use them.
std::vector<sql::RoleFacts::Grant> relation_grants_of(const Acls& acls, const Objects& objects);

// The results of SHOW ROLES and SHOW GRANTS.
columnar::Schema access_columns(const sql::AccessChange& show);
ViewRows access_rows(const sql::AccessChange& show, const Acls& acls, const Objects& objects);

}  // namespace weir::engine
