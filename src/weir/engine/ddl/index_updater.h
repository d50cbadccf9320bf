// Tells each running view which indexes it should have.
//
// Owner: DdlExecutor, which calls it under the DDL lock.
#pragma once

#include <set>

#include "weir/engine/job/job_manager.h"

namespace weir::engine {

class IndexUpdater {
 public:
  explicit IndexUpdater(const ObjectStore& store) : store_(store) {}

  void update(JobManager& running);

 private:
  const ObjectStore& store_;
  uint64_t indexed_version_ = 0;      // ObjectStore::version() at the last update
  std::set<sql::ObjectPtr> indexes_;  // at that time
};

}  // namespace weir::engine
