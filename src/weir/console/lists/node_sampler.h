// Looks at the node once a second, for all consoles together.
//
// Owner    node. close() before it goes. What is referred to outlives it.
#pragma once

#include "weir/console/lists/node_history.h"
#include "weir/console/node_facts.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task_group.h"
#include "weir/runtime/wait_queue.h"

namespace weir::console {

class NodeSampler {
 public:
  NodeSampler(runtime::Environment& env, const NodeFactsSource& node);

  const NodeHistory& history() const { return history_; }
  // Now, and not only when the second is over.
  runtime::Task<void> sample();
  // Resolves when it has looked again. Errors: kCancelled.
  runtime::Task<Result<void>> next(runtime::StopToken stop);
  runtime::Task<void> close();

 private:
  void sample_node();
  runtime::Task<void> sample_disk();
  static runtime::Task<void> sample_every_second(NodeSampler* self);

  runtime::Environment& env_;
  const NodeFactsSource& node_;
  NodeHistory history_;
  runtime::DiskSpace disk_;  // the fullest of the node's
  runtime::WaitQueue sampled_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::console
