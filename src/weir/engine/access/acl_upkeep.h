// Reads and changes the cluster's ACLs on behalf of DDL (acl_effects.h). Without an authorizer there are none.
//
// Shard: the engine's.
#pragma once

#include <string>

#include "weir/engine/access/acl_effects.h"
#include "weir/engine/catalog/acl_set.h"
#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/visible_objects.h"
#include "weir/engine/context.h"

namespace weir::engine {

// Errors: kSecurityDisabled if the brokers have no authorizer.
Task<Result<Acls>> read_acls(EngineContext* context);
Task<Result<void>> add_acls(EngineContext* context, Acls acls);
Task<Result<void>> remove_acls(EngineContext* context, Acls acls);

// Also records the earlier readers in `next`. Errors: 55000, unless the caller `accepts` that, if the readers of a topic could
// read a new object of its name, or if the users of a schema could use the topic of a relation that leaves it.
Task<Result<AclChanges>> plan_acl_changes(EngineContext* context, const Objects* before, Objects* next,
                                          const auth::Caller* caller, bool accepts);
// The objects are dropped by then, so a failure is only logged. No later object has the identity of a dropped one.
Task<void> remove_ended_privileges(EngineContext* context, Acls acls);
// Call it before a generated topic receives the rows of a table. `names` are those of the table and of its former topic.
Task<Result<void>> copy_denials(EngineContext* context, Names names, std::string topic);

}  // namespace weir::engine
