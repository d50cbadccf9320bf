// Runs views and alerts without a broker: the SQL engine and the web console, connected to any Kafka cluster.
//
// Owner: `weir sql run`.
//
// Shard: runs on the HTTP server's shard. The engine has its own shard (EngineShards).
#pragma once

#include <string>

#include "weir/node/options.h"
#include "weir/node/sql/engine_host.h"
#include "weir/runtime/event.h"

namespace weir::node {

struct StandaloneSqlOptions {
  engine::EngineOptions engine;
  EngineShards shards;
  std::vector<runtime::Endpoint> bootstrap;
  HttpOptions http;
  std::optional<HttpOptions> postgres = {};
  std::string sql;   // executed as one unit
  std::string unit;  // the unit's name
  const Process* process = nullptr;
  std::string host_name = {};  // for the default of EngineOptions::member
  std::optional<EndpointOptions> endpoints = {};
  std::optional<tls::Settings> endpoint_tls = {};
  std::optional<AccessTokenOptions> token = {};  // its clients act as the owner
};

// Serves until `stop`. Fails if the engine cannot be opened, a SQL statement fails, or a port cannot be bound. In a group,
// statements that only cannot be stored now are retried in the background.
Task<Result<void>> run_standalone_sql(runtime::Environment environment, StandaloneSqlOptions options, runtime::StopToken stop);

}  // namespace weir::node
