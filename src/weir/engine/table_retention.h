// Disables retention on the topics of tables without a key that earlier releases created. Those topics got the broker's default
// retention, which deletes their rows. The check runs once after each start and skips topics that have retention settings of
// their own. A topic whose name differs from that of its table only gets a warning.
//
// Owner: DdlExecutor, on the engine's shard. Called under the DDL lock.
#pragma once

#include <set>
#include <string>

#include "weir/engine/object_store.h"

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
