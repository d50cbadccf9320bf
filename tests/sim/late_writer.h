// A wire-protocol producer with delayed requests: a Produce can arrive after its transaction has ended, and a duplicate EndTxn
// can arrive while the next transaction is open.
//
// Each transaction writes to every partition of the topic. Half of the seeds use transaction version 1, in which an EndTxn is not
// tied to one transaction; there only Produce requests are delayed.
#pragma once

#include "checkers/committed_history.h"
#include "workload.h"

namespace weir::sim {

struct LateWriter {
  uint32_t id = 0;
  bool is_version_2 = true;
  bool stop = false;
  bool stopped = false;
  uint64_t committed = 0;
  std::function<void(const char* point)> reached;

  struct Written {
    std::vector<ValueId> values;
    Fate fate = Fate::kUnknown;
  };
  std::vector<Written> transactions = {};
};

runtime::Task<void> write_transactions(runtime::Environment env, Topic* topic, LateWriter* writer);

}  // namespace weir::sim
