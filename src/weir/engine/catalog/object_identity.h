// The identities of objects, and the ACL resources that hold their privileges (auth/object_privileges.h). Performs no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/engine/authorizer.h"
#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/objects.h"

namespace weir::engine {

std::string resource_of(const ObjectEntry& entry);
// Kafka has only one operation for writes, so each of sql::kRowPrivileges has a resource of its own.
std::string resource_of(const ObjectEntry& entry, sql::Privilege change);
// Marks the principals whose ACLs on the prefix of a schema come from GRANT. `schema` is null while that schema is dropped.
std::string prefix_resource_of(const std::string& prefix, const ObjectEntry* schema);

// The privileges of an object cover its topic. Those of a schema cover its objects, and their topics that have its prefix.
AclCheck acl_check_of(const RequiredPrivilege& required, const Objects& objects);

// Sets the identities of the entries `defined`. An object keeps its identity if it is replaced by one of its kind, or restored
// by REVERT. `random` distinguishes the others from all earlier objects of their names.
void assign_identities(const Objects& before, const Names& defined, const EditRequest& edit, uint64_t random, ObjectsFile& file);

// Whether the view, or one from which it is computed, still serves the rows of a replaced definition.
bool serves_replaced_rows(const Objects& objects, const std::string& view);
// Apply ObjectEntry::earlier_readers. Administrators may read the rows in any case.
bool may_read_served_rows(const ObjectEntry& view, const auth::Principal& principal);
bool has_other_earlier_readers(const ObjectEntry& view, const std::string& principal);
// For a view whose new definition is not catching up. Its previous one would show records that are written after the edit, so
// only its owner remains an earlier reader, also of the views that read it.
void close_previous_definition(Objects& objects, const std::string& view);

}  // namespace weir::engine
