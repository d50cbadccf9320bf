// The services that all parts of the engine share. Owned by Engine; used on the engine's shard only.
#pragma once

#include "weir/engine/engine.h"
#include "weir/engine/news.h"

namespace weir::engine {

struct EngineContext {
  // A deadline `time_max` from now that also ends when the engine stops.
  client::Patience patience(Duration time_max) const { return {Deadline::at(env.executor.now() + time_max), stop.token()}; }

  runtime::Environment& env;
  client::Cluster& cluster;
  EngineOptions options;
  streams::MemoryBudget budget{options.budget_bytes};
  News news = {};
  runtime::StopSource stop = {};
};

}  // namespace weir::engine
