// Samples the node's statistics once per second. All consoles share it.
//
// Owner: the node, which calls close() before destruction. The references must outlive it.
#pragma once

#include "weir/console/lists/node_history.h"
#include "weir/console/node_info.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task_group.h"
#include "weir/runtime/wait_queue.h"

namespace weir::console {

class NodeSampler {
 public:
  NodeSampler(runtime::Environment& env, const NodeInfoSource& node);

  const NodeHistory& history() const { return history_; }
  // Takes a sample immediately.
  runtime::Task<void> sample();
  // Waits for the next sample. Errors: kCancelled.
  runtime::Task<Result<void>> next(runtime::StopToken stop);
  runtime::Task<void> close();

 private:
  void sample_node();
  runtime::Task<void> sample_disk();
  static runtime::Task<void> sample_every_second(NodeSampler* self);

  runtime::Environment& env_;
  const NodeInfoSource& node_;
  NodeHistory history_;
  runtime::DiskSpace disk_;  // the fullest of the node's disks
  runtime::WaitQueue sampled_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::console
