// The state of one statement that a session shares with the engine.
//
// Owner: shared by the session and the engine, which run on different shards. The session fills it in before the call, and
// afterwards reads it only as the comments below allow.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "weir/engine/authorizer.h"
#include "weir/runtime/stop.h"
#include "weir/sql/pg_catalog/session_context.h"

namespace weir::engine {

struct CopyInput;     // copy_input.h
struct OwnWrites;     // own_writes.h
struct PlannedWrite;  // generic_plan.h

struct Request {
  // The fields that the binder sets can be read once the call has returned; `effects` once a row has been returned or the query
  // has ended.
  sql::SessionContext session;
  bool is_read_only = false;     // statements that change anything fail with 25006
  bool is_subscription = false;  // set by the engine before the call returns: the result never ends
  // Cancels the statement. Used on the engine's shard only.
  runtime::StopSource stop;
  // Set from the session's shard before it requests `stop`, which the engine's shard does not receive while it is planning.
  std::atomic<bool> is_cancelled = false;
  // The permissions that a query must keep while its rows are fetched. Constant once the call has returned.
  auth::Caller caller = internal_caller();
  std::vector<RequiredPrivilege> required;
  std::shared_ptr<CopyInput> copy;              // set by the session for COPY FROM
  std::shared_ptr<OwnWrites> own_writes;        // null without a session
  uint64_t table_ticket = 0;                    // for TableCaches::read(); set while UPDATE or DELETE runs its query
  bool is_write = false;                        // Engine::plan() is given an INSERT, UPDATE or DELETE
  std::shared_ptr<PlannedWrite> planned_write;  // set by the session if it has a plan for the text of Engine::execute()
};
using RequestPtr = std::shared_ptr<Request>;

}  // namespace weir::engine
