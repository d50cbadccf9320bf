// The directory of one cluster in the object store: its object `cluster`, and the directories of its topics.
//
// Invariants: every write of `cluster` is conditional on the version that was last read or written.
#pragma once

#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/s3/object_store.h"
#include "weir/tier/cluster/cluster_object.h"

namespace weir::tier {

// Returns `wanted`, or if that is empty, the only cluster in the store. Errors: kNotFound, kInvalidArgument (there are several).
Task<Result<std::string>> find_cluster_id(s3::ObjectStore& store, std::string wanted);

class ClusterStore {
 public:
  ClusterStore(runtime::Environment& env, s3::ObjectStore& store, std::string cluster_id)
      : env_(env), store_(store), cluster_id_(std::move(cluster_id)) {}

  runtime::Environment& env() const { return env_; }
  s3::ObjectStore& objects() const { return store_; }
  const std::string& cluster_id() const { return cluster_id_; }
  std::string key() const { return cluster_id_ + "/cluster"; }

  // Errors: kNotFound, kMalformedFile, kUnsupportedVersion.
  Task<Result<ClusterObject>> load();
  // Increments the serial. Errors: kAlreadyExists if another writer came first.
  Task<Result<void>> replace(ClusterObject& object);

  Task<Result<std::set<Uuid>>> topics();
  Task<Result<std::set<PartitionIndex>>> partitions(Uuid topic);
  // Removes the objects of a topic that the stored `cluster` marks as deleted. Returns false if time ran out. Errors: kCancelled.
  Task<Result<bool>> sweep(Uuid topic, MonoTime until, runtime::StopToken stop);

 private:
  runtime::Environment& env_;
  s3::ObjectStore& store_;
  const std::string cluster_id_;
  std::string version_;
};

}  // namespace weir::tier
