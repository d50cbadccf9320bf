// Finds the views that a statement reads, and prepares their snapshots.
//
// Shard: runs on the engine's shard.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/query_control.h"

namespace weir::engine {

// The step of `plan` that reads `name`; null for none.
const streams::PlanNode* leaf_of(const streams::PlanNode& plan, std::string_view name);
// Errors: 42P01 if the input `name` was dropped or replaced since `plan` was made.
Result<void> check_as_planned(const streams::PlanNode& plan, std::string_view name, const sql::Catalog& catalog);

// Null unless an open job of this process has the view. A co_await invalidates the pointer.
streams::View* serving_view(const DeploymentStatus& deployment, std::string_view name);

// Makes pin_for_query() cheap for those of the views that are open, and without `query` also View::pin().
Task<void> prepare_views(EngineContext* context, CurrentReads deployment, std::vector<std::string> names, runtime::StopToken stop,
                         const sql::SelectRows* query = nullptr);

// Waits while the job of one of these inputs of `plan` is reopened, and while a replacement with other columns is being built.
// With `pins`, also prepares them for `query`. Until the next co_await, serving_view() then returns all of them.
// Errors: kUnavailable; 55000; those of `control`.
Task<Result<void>> wait_for_views(EngineContext* context, CurrentReads deployment, const streams::PlanNode* plan,
                                  std::vector<std::string> names, bool pins, QueryControl* control,
                                  const sql::SelectRows* query = nullptr);

}  // namespace weir::engine
