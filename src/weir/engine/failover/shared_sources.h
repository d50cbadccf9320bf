// Runs the sources with a connector that the group has assigned to this member, and completes the requests to their owner.
//
// Owner: Failover, on the engine's shard. It never needs the DDL lock, except that a new definition must be planned first.
//
// Invariants:
// - A task runs only while its definition is that of the latest known catalog.
// - A dropped source stays a workload until an owner has removed its remote resources and its topics.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "weir/connect/status.h"
#include "weir/engine/context.h"
#include "weir/runtime/task_group.h"

namespace weir::engine {

class JobScheduler;
class ObjectStore;

class SharedSources {
 public:
  SharedSources(EngineContext& context, const ObjectStore& store, JobScheduler& scheduler, const std::string& group);
  ~SharedSources();

  // Call it when the placement, the catalog or the objects may have changed.
  void update();
  Task<void> close();

  // See DeploymentStatus::source_status(). `known` is what the owner has published.
  std::optional<connect::Status> status(std::string_view name, std::optional<connect::Status> known) const;

 private:
  class Owned;
  static Task<void> run(SharedSources* self, std::string name);

  EngineContext& context_;
  const ObjectStore& store_;
  JobScheduler& scheduler_;
  const std::string& group_;
  std::map<std::string, std::unique_ptr<Owned>, std::less<>> owned_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::engine
