// Copies a topic to another exactly once: it consumes in a group and commits the offsets in the same transaction as the records.
// It uses Weir's production client.
#pragma once

#include <functional>

#include "workload.h"

namespace weir::sim {

struct CopyJob {
  const Topic* from = nullptr;
  const Topic* to = nullptr;  // has the same number of partitions
  std::string group;
  std::function<void(const char* point)> reached;
};

// Runs until another producer takes the transactional ID `id`, then sets `*runs` to false.
runtime::Task<void> copy_exactly_once(runtime::Environment env, const CopyJob* job, std::string id, bool* runs);

}  // namespace weir::sim
