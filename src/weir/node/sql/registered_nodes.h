// Tracks the set of registered brokers, for a task that reacts when it changes.
//
// Owner: the component that subscribes it to the metadata.
//
// Shard: runs on the metadata shard.
#pragma once

#include <set>

#include "weir/base/ids.h"
#include "weir/metadata/subscriber.h"
#include "weir/runtime/event.h"

namespace weir::node {

class RegisteredNodes final : public metadata::MetadataSubscriber {
 public:
  runtime::Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override {
    if (delta.changed_brokers().empty()) co_return;
    std::set<BrokerId> nodes;
    for (const auto& [id, broker] : image->brokers) nodes.insert(id);
    if (nodes == nodes_) co_return;
    nodes_ = std::move(nodes);
    changed_.set();
  }

  // Returns the current set and clears the change flag.
  std::set<BrokerId> take() {
    changed_.reset();
    return nodes_;
  }
  // Errors: kDeadlineExceeded, kCancelled.
  runtime::Task<Result<void>> wait(runtime::Executor& executor, Deadline deadline, runtime::StopToken stop) {
    return changed_.wait(executor, deadline, std::move(stop));
  }

 private:
  std::set<BrokerId> nodes_;
  runtime::Event changed_;
};

}  // namespace weir::node
