// Consumes a topic from the beginning with read_committed, using Weir's client.
#pragma once

#include "checkers/committed_history.h"
#include "workload.h"

namespace weir::sim {

struct CommittedReader {
  const Topic* topic = nullptr;
  CommittedHistory* history = nullptr;
  std::vector<bool> at_end = {};  // per partition: the broker reported no further records
};

runtime::Task<void> read_committed(runtime::Environment env, CommittedReader* reader);

}  // namespace weir::sim
