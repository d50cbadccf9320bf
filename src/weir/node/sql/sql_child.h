// The SQL process of a node: parser, planner, engine, alerts and client sessions. The broker starts it (sql_supervisor.h).
//
// Shard: sessions and result formatting run on the first shard, the engine on the second. A heartbeat passes through both.
#pragma once

#include <memory>

#include "weir/node/options.h"
#include "weir/runtime/child_process.h"

namespace weir::node {

// The objects pointed to must outlive run_sql_child().
struct SqlChildOptions {
  engine::EngineOptions engine;
  std::shared_ptr<const auth::Identity> identity;  // authenticates to other brokers
  int64_t disk_reserve_bytes = -1;                 // the broker's disk reserve (state_disk.h)
  EngineShards shards;
  runtime::ProcessLink* link = nullptr;         // the link used by the first shard
  runtime::ProcessLink* engine_link = nullptr;  // the link used by the engine shard
  const Process* process = nullptr;             // null in a simulation
  std::optional<EndpointOptions> endpoints = {};
};

// Serves until the broker closes the control stream, then makes all state durable. If the engine cannot open, the process keeps
// running and returns that error to every request. Fails if the broker does not send ChildStart.
runtime::Task<Result<void>> run_sql_child(runtime::Environment environment, SqlChildOptions options);

}  // namespace weir::node
