// Disables retention on the topics that earlier releases created for tables without a key and for dead letters. Those topics
// inherited the broker's default retention, which deletes rows. The check runs once after each start and skips topics with
// explicit retention settings. If a topic's name differs from its table's name, the check only logs a warning.
//
// Owner: DdlExecutor, on the engine's shard. Called under the DDL lock.
#pragma once

#include <set>
#include <string>

#include "weir/engine/catalog/object_store.h"

namespace weir::engine {

class TableRetention {
 public:
  TableRetention(EngineContext& context, const ObjectStore& store) : context_(context), store_(store) {}

  // Does nothing once every topic has been checked. Retries periodically while brokers are unreachable.
  Task<void> check(runtime::StopToken stopping);

 private:
  EngineContext& context_;
  const ObjectStore& store_;
  std::set<std::string> checked_;  // the topics that have been checked
  MonoTime next_check_;
};

}  // namespace weir::engine
