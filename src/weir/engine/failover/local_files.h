// Keeps the objects that use the files of one member, which are file sources and lake sinks in a directory, on that member.
// Performs no I/O.
//
// Invariants: the member is recorded by the name of the object, so it survives splits and rebuilds at other members.
#pragma once

#include <string>
#include <string_view>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/failover/catalog_state.h"

namespace weir::streams {
struct ConnectorOptions;
}

namespace weir::engine {

struct StatementResult;  // engine.h

bool uses_local_files(const streams::ConnectorOptions& options);
// Whether this key of CatalogState::properties records the member whose files an object uses.
bool is_file_member_property(std::string_view key);
// The member whose files the object uses. Empty if there is none.
std::string file_member_of(const CatalogState& catalog, std::string_view name);

// Assigns `member` to the objects that use local files and have no member yet, forgets obsolete assignments, and sets
// JobRecord::required_member of all jobs. `objects` are all objects of `catalog`, which has a record for each of their jobs.
// Errors: 0A000 if sinks that must run together use the files of different members.
Result<void> pin_local_objects(const Objects& objects, const std::string& member, CatalogState& catalog);

// Tells the user which objects have no failover after `plan`, and what all members must provide. `member` executes the statement,
// and `noun` is the user's word for a member. Only the objects in ChangePlan::changes are named. Errors: as above.
Result<void> explain_failover_limits(const Objects& before, const ChangePlan& plan, const CatalogState& catalog,
                                     const std::string& member, std::string_view noun, StatementResult& result);

}  // namespace weir::engine
