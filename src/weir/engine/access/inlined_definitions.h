// Checks the edits of functions and plain views, whose definitions become part of the objects of other users.
//
// Shard: the engine's.
#pragma once

#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/privileges.h"

namespace weir::engine {

// `defined` are the objects that the change creates or replaces.
// Errors: 42501 if an object that the caller could not create would call a new or changed function. 55000, unless the caller
// `accepts` that, if the job of an owner would show a new definition that this owner may not read.
Task<Result<void>> check_inlined_definitions(Privileges* privileges, const Objects* before, const Objects* next,
                                             const Names* defined, const auth::Caller* caller, bool accepts);

}  // namespace weir::engine
