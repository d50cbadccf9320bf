// The brokers that the cluster knows, for a task that acts when one comes or goes.
//
// Owner    whoever subscribes it to the metadata. Shard    the metadata shard.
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

  // The present set, which is then no change any more.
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
