// Lets a statement wait for the owners of the sources and connector sinks that it has changed, and collects their replies.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "weir/base/error.h"
#include "weir/runtime/task.h"

namespace weir::engine {

class Failover;
struct StatementResult;  // engine.h

struct AwaitedChange {
  uint64_t revision = 0;                                             // the CatalogState::objects_revision that it has stored
  std::vector<std::pair<uint64_t, std::string>> dropped_sinks = {};  // with their jobs
};

// Adds warnings to `result`. Not under the DDL lock, which would delay takeovers. Errors: 55000 if a snapshot was not started.
runtime::Task<Result<void>> wait_for_owners(Failover* failover, const AwaitedChange* change, StatementResult* result);

}  // namespace weir::engine
