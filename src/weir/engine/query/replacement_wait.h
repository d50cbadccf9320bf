// Makes the edit of a view that other users may read take effect before its statement returns. Until the new definition has
// caught up, they get new records through the previous one, which the edit may be meant to mask.
//
// Shard: the engine's.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "weir/engine/catalog/object_store.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/query_control.h"

namespace weir::engine {

using Replacements = std::set<std::pair<std::string, uint64_t>>;  // a view, and the job that builds its new definition

// The running views whose previous definitions serve others than the caller.
Replacements shared_replacements(const Objects& objects, const auth::Caller& caller);
// Waits for those that are not among `earlier`. Errors: 55000 if one cannot catch up; 57014.
Task<Result<void>> wait_for_replacements(EngineContext* context, ObjectStore* store, CurrentReads deployment,
                                         Replacements earlier, const auth::Caller* caller, runtime::StopToken stop);

}  // namespace weir::engine
