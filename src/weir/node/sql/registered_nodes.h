// Derives the engine's ClusterMembership from the metadata, for a task that reacts when it changes. Also counts the changes
// of ACLs and users.
//
// Owner: the component that subscribes it to the metadata.
//
// Shard: runs on the metadata shard.
#pragma once

#include "weir/base/callback.h"
#include "weir/engine/cluster_membership.h"
#include "weir/metadata/static_config.h"
#include "weir/metadata/subscriber.h"
#include "weir/runtime/child_process.h"
#include "weir/runtime/event.h"

namespace weir::node {

class RegisteredNodes final : public metadata::MetadataSubscriber {
 public:
  // Call it before subscribing. `self` has this node's ID and address. `on_catalog` is called for each image that has the shared
  // SQL catalog, or a backup's request for the objects.
  void start(engine::ClusterMembership self, const metadata::StaticConfig& config, Callback<> on_catalog);
  // Call it before subscribing, with NodeContext::declared_snapshot. Until the record of that recovery exists, the membership has
  // an open one without forks in its place, so that SQL is on hold and leaves the original's replication slots alone.
  void expect_snapshot(int64_t number, Uuid provisional_id) {
    declared_snapshot_ = number;
    provisional_id_ = provisional_id;
  }
  runtime::Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

  // Subscribe last, so that `counter` increases after the authorizer has a change, and in the step that publishes its image.
  void count_access_changes(runtime::SharedCounter counter) { access_changes_ = std::move(counter); }

  // Returns the current membership and clears the change flag.
  engine::ClusterMembership take() {
    changed_.reset();
    return membership_;
  }
  // Errors: kDeadlineExceeded, kCancelled.
  runtime::Task<Result<void>> wait(runtime::Executor& executor, Deadline deadline, runtime::StopToken stop) {
    return changed_.wait(executor, deadline, std::move(stop));
  }

 private:
  engine::ClusterMembership membership_;
  const metadata::StaticConfig* config_ = nullptr;
  Callback<> on_catalog_;
  int64_t declared_snapshot_ = 0;
  Uuid provisional_id_;
  runtime::Event changed_;
  runtime::SharedCounter access_changes_;
};

}  // namespace weir::node
