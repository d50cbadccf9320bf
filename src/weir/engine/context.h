// The services that all components of the engine share. Owned by Engine; used on the engine's shard only.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "weir/connect/context.h"
#include "weir/engine/change_notifier.h"
#include "weir/engine/engine.h"
#include "weir/engine/oldest_release.h"
#include "weir/engine/query_pool.h"
#include "weir/engine/registry_client.h"
#include "weir/runtime/worker_pool.h"
#include "weir/streams/job/job.h"
#include "weir/streams/view/snapshot_retention.h"
#include "weir/streams/view/view.h"

namespace weir::engine {

// The last check of the permissions of the objects' owners.
struct OwnerCheck {
  std::optional<uint64_t> version;  // of the authorizer; empty before the first check, or if it has none
  std::set<std::string, std::less<>> unauthorized;
};

struct EngineContext {
  // Returns a deadline `time_max` from now, with a stop token that is triggered when the engine stops.
  client::Patience patience(Duration time_max) const { return {Deadline::at(env.executor.now() + time_max), stop.token()}; }
  OldestRelease oldest_release() const {
    return options.membership ? options.membership->oldest_release : oldest_placed.value_or(OldestRelease::kCurrent);
  }
  SqlHold hold() const {
    if (oldest_release() == OldestRelease::kUnsupported) return SqlHold::kUnsupportedMember;
    return options.membership ? options.membership->hold : SqlHold::kNone;
  }

  runtime::Environment& env;
  client::Cluster& cluster;
  EngineOptions options;
  streams::MemoryBudget budget{options.budget_bytes};
  streams::SnapshotRetention snapshots{env.executor, budget, options.spill_max};
  std::unique_ptr<runtime::WorkerPool> workers = runtime::make_worker_pool(env, options.workers);  // may be null
  QueryPool query_pool{env, workers.get()};
  connect::Context connectors{env, options.sender.outbound, options.connector_access, options.sender.proxy};
  ChangeNotifier notifier = {};
  RegistryClient schemas{*this};
  runtime::StopSource stop = {};
  std::optional<OldestRelease> oldest_placed = {};  // in the last placement that had members
  OwnerCheck owner_check = {};
};

}  // namespace weir::engine
