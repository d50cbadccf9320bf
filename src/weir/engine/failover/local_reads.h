// Prepares this process to read objects whose jobs may run elsewhere. While the state is in the directory, it does nothing.
//
// Shard: runs on the engine's shard, without the DDL lock.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/job/job_manager.h"

namespace weir::engine {

class QueryControl;

// The time for loading the rows of the views that a statement reads.
inline constexpr Duration kLoadTimeMax = 5min;
// The same for a request that cannot be canceled, or that delays others. Loading continues afterwards.
inline constexpr Duration kShortLoadTimeMax = 10s;

// Waits until each object is served by a job that is open or has failed to open, unless check_loaded() can already tell that this
// will not happen. Names without a job are ignored.
Task<void> load_objects(EngineContext* context, const JobManager* jobs, std::vector<std::string> names, Duration time_max,
                        runtime::StopToken stop = {});
// Errors: kUnavailable if this process does not have the state of the object; 55000 if no process will until a member returns.
Result<void> check_loaded(const EngineContext& context, const JobManager& jobs, std::string_view name);
// Keeps the job of an object open at this process, as after a read.
void keep_loaded(const EngineContext& context, const JobManager& jobs, std::string_view name);
// Waits while the view's job is reopened, and while a replacement with other columns is being built; also with a directory. Read
// the view before the next co_await. Errors: kUnavailable; 55000; those of `control`.
Task<Result<streams::View*>> wait_for_view(EngineContext* context, const JobManager* jobs, std::string name,
                                           columnar::SchemaPtr columns, QueryControl* control);

// Call it after a statement that was bound with the objects of `revision` has failed with `*error`. Returns true if it is worth
// binding again, because another member has changed the objects. Adds a hint to the error if that cannot be determined.
Task<bool> should_bind_again(EngineContext* context, uint64_t revision, Error* error);
// Reads the changes of other members before objects are listed, unless that takes long.
Task<void> refresh_before_listing(EngineContext* context);

}  // namespace weir::engine
