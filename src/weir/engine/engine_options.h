// The configuration of the SQL engine.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "weir/alert/delivery/sender.h"
#include "weir/connect/access.h"
#include "weir/engine/authorizer.h"
#include "weir/engine/cluster_membership.h"
#include "weir/runtime/worker_pool.h"
#include "weir/streams/planted_bug.h"

namespace weir::engine {

struct EngineOptions {
  std::string dir;
  uint64_t memory_max = 0;  // weir.sql.memory.max
  alert::SenderOptions sender;
  // If set, object names are shared with the other nodes of the cluster (local/cluster_catalog.h).
  std::optional<ClusterMembership> membership = {};
  Authorizer* authorizer = nullptr;                 // outlives the engine; null allows everything
  uint64_t budget_bytes = 0;                        // weir.sql.memory.budget, with its default resolved; 0 means no limit
  std::map<std::string, std::string> crashed = {};  // object -> reason; open() pauses them
  uint64_t spill_max = 0;                           // weir.sql.spill.max, per dataflow; 0 disables spilling
  runtime::WorkerPoolOptions workers = {};          // weir.sql.threads
  bool may_register_schemas = false;                // in the topic _schemas, which only the nodes of a Weir cluster may write
  connect::AccessOptions connector_access = {};
  // Of `weir sql run --group`: the catalog and the state are in topics, and the processes of the group share the jobs.
  std::string group = {};
  std::string member = {};  // the name of this process in `group`
  int standbys = 1;         // weir.sql.standbys
  // Identifies `dir`, and its snapshots, in the catalog's record of imports. If empty, the member's name does.
  std::string directory_id = {};
  // Distinguishes these objects from others on the same cluster, in the groups weir-sql.NAME. If empty, there are no such groups.
  std::string publisher = {};
  bool reloads_plans = false;  // weir.sql.debug.reload.plans
  streams::PlantedBug planted = streams::PlantedBug::kNone;

  std::string member_name() const { return membership ? std::to_string(membership->node.value()) : member; }
};

}  // namespace weir::engine
