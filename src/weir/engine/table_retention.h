// Earlier releases created the topics of tables without a key with the broker's default retention, which deletes their rows. This
// turns retention off for those topics, once after each start, unless a topic has retention settings of its own. A
// topic with another name than its table only gets a warning.
//
// Owner    DdlExecutor, on the engine's shard. Called under the DDL lock.
#pragma once

#include <set>
#include <string>

#include "weir/engine/object_store.h"

namespace weir::engine {

class TableRetention {
 public:
  TableRetention(EngineContext& context, const ObjectStore& store) : context_(context), store_(store) {}

  // Does nothing once every topic has been checked. While brokers cannot be reached, it retries now and then.
  Task<void> check(runtime::StopToken stopping);

 private:
  EngineContext& context_;
  const ObjectStore& store_;
  std::set<std::string> checked_;  // topics
  MonoTime next_check_;
};

}  // namespace weir::engine
