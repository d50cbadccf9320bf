// Loads the share partitions of groups with a dead-letter topic after a restart or a leader change, so that their archiving
// records are written even if no consumer returns.
//
// Owner: SharePartitionManager.
//
// Shard: runs on the broker shard.
#pragma once

#include <set>
#include <string>

#include "weir/coordinator/share/services.h"

namespace weir::coordinator::share {

class DeadLetterRecovery {
 public:
  class Owner {
   public:
    virtual Task<Result<void>> load(ShareKey key, rpc::Patience patience) = 0;

   protected:
    ~Owner() = default;
  };

  DeadLetterRecovery(ShareServices services, Owner& owner, runtime::TaskGroup& tasks, runtime::StopToken stop)
      : services_(services), owner_(owner), tasks_(tasks), stop_(std::move(stop)) {}

  // Loads the group's partitions that this broker leads, once the metadata has reached `offset`. Retries until it succeeds.
  void schedule(const std::string& group, Offset offset);

 private:
  static Task<void> run(DeadLetterRecovery* self);
  Task<Result<void>> recover(std::string group);
  rpc::Patience patience() const;

  ShareServices services_;
  Owner& owner_;
  runtime::TaskGroup& tasks_;
  runtime::StopToken stop_;
  std::set<std::string> groups_;
  Offset metadata_offset_ = kNoOffset;
  bool is_running_ = false;
};

}  // namespace weir::coordinator::share
