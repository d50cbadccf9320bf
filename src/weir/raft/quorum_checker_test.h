// Checks the safety properties of the Raft paper while a simulated quorum runs.
//
// Owner: QuorumModel.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/raft/core_events.h"

namespace weir::raft {

struct StoredBatch {
  BatchOutline outline;
  uint64_t content = 0;
  uint64_t chain = 0;  // a hash of this batch and all earlier ones
};
using StoredLog = std::vector<StoredBatch>;  // from offset 0, including batches replaced by snapshots

class QuorumChecker {
 public:
  // Election safety and leader completeness: one process leads an epoch, and its log has everything committed in earlier epochs.
  void leads(int process, LeaderEpoch epoch, const StoredLog& log);
  // Log matching, after each append: logs with the same offset and epoch are identical up to that point.
  void appended(const StoredLog& log);
  // State machine safety: the records below `end` that a node considers committed are the same for every node.
  void committed(const StoredLog& log, Offset end, LeaderEpoch epoch);

  void fail(std::string what) {
    if (violation_.empty()) violation_ = std::move(what);
  }
  const std::string& violation() const { return violation_; }  // the first
  size_t leaders() const { return leaders_.size(); }
  size_t committed_batches() const { return committed_.size(); }

 private:
  struct CommittedBatch {
    uint64_t chain;
    LeaderEpoch in_epoch;
  };
  std::map<LeaderEpoch, int> leaders_;
  std::map<std::pair<Offset, LeaderEpoch>, uint64_t> chains_;
  std::vector<CommittedBatch> committed_;
  std::string violation_;
};

}  // namespace weir::raft
