// Executes CREATE ROLE, DROP ROLE, GRANT, REVOKE, SHOW ROLES and SHOW GRANTS on the ACLs of the cluster.
//
// Owner: QueryService, on the engine's shard. It checks the caller's permissions itself, because it sends requests as the node.
#pragma once

#include <memory>
#include <vector>

#include "weir/engine/access/grant_plan.h"
#include "weir/engine/catalog/privileges.h"

namespace weir::engine {

class AccessStatements {
 public:
  AccessStatements(EngineContext& context, const ObjectStore& store, Privileges& privileges)
      : context_(context), store_(store), privileges_(privileges) {}

  // `statement` is an sql::AccessChange. A change applies on this node when the call returns.
  //
  // Errors: 55000 without an authorizer; 0A000 during a rolling upgrade; 42501; 2BP01 for a role that owns objects; those of
  // plan_access_change().
  Task<Result<StatementResult>> execute(const sql::Prepared* statement, const auth::Caller* caller);
  // Adds the grants that the caller may see to the roles of `catalog`.
  Task<Result<void>> add_grants(sql::Catalog* catalog, const auth::Caller* caller);

 private:
  // A caller that may not describe the cluster sees only its own ACLs and those of its roles.
  Task<Result<Acls>> visible_acls(const auth::Caller* caller);
  Task<Result<void>> check_roles(const sql::AccessChange* change, const auth::RoleDirectory* roles);
  Task<Result<auth::Principal>> principal_of(const sql::Grantee* grantee, const Acls* acls, bool must_exist, Warnings* notices);
  Task<Result<void>> apply(const GrantPlan* plan);

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
};

}  // namespace weir::engine
