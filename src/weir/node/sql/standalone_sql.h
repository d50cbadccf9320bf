// Runs views and alerts without a broker: the SQL engine and the web console, connected to any Kafka cluster.
//
// Owner: `weir sql run`.
//
// Shard: the HTTP server's. The engine has its own (EngineShards).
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
};

class StandaloneSql {
 public:
  StandaloneSql(runtime::Environment environment, StandaloneSqlOptions options);

  // Serves until `stop`. Errors: those of Engine::open, of the SQL statements and of listening.
  Task<Result<void>> run(runtime::StopToken stop);

 private:
  runtime::Environment environment_;
  StandaloneSqlOptions options_;
};

}  // namespace weir::node
