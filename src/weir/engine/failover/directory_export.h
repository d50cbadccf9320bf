// Copies the objects and epoch logs of a node that keeps them in its directory into a topic, from which `weir backup` reads them.
// The client creates that topic and appends the request, so the broker's authorization of the topic is the only access control.
//
// Owner: Engine, on its shard. Call close() before destruction.
//
// Format: docs/formats/backup.md.
//
// The jobs keep running, and the DDL lock is held only while the files are opened.
#pragma once

#include <string_view>
#include <vector>

#include "weir/engine/job/job_manager.h"
#include "weir/runtime/task_group.h"

namespace weir::engine {

// The body of the topic's first frame.
inline constexpr std::string_view kExportObjectsRequest = "objects";
inline constexpr std::string_view kExportStateRequest = "state";

// The first byte of each frame of the response.
enum class ExportFrame : char {
  kCatalog = 'C',  // the text of a CatalogState
  kJob = 'J',      // its number, in decimal
  kData = 'D',     // the next bytes of that job's log, which may end in an incomplete frame
  kEnd = 'E',      // an error message, or nothing
};

// Returns the jobs, each before those whose views or sink topics it reads, unless they form a cycle. If states are copied in this
// order, none includes input that its upstream job has yet to produce.
std::vector<uint64_t> downstream_first(const Objects& objects);

class Failover;

class DirectoryExport {
 public:
  DirectoryExport(EngineContext& context, ObjectStore& store, const JobManager& jobs, Failover& failover)
      : context_(context), store_(store), jobs_(jobs), failover_(failover), tasks_(context.env.executor) {}

  // Starts to respond if ClusterMembership::export_topic has changed.
  void check();
  Task<void> close();

 private:
  static Task<void> run(DirectoryExport* self, Uuid topic, runtime::StopToken stop);

  EngineContext& context_;
  ObjectStore& store_;
  const JobManager& jobs_;
  Failover& failover_;
  Uuid topic_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::engine
