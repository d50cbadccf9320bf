// Imports the schemas of MirrorDefinition::registry into the local registry, which rejects other changes meanwhile.
//
// Owner: Synchronizer, or a request that creates a mirror. Calls of check(), step() and reserve_ids() must not overlap.
#pragma once

#include "weir/mirror/sync/plan.h"
#include "weir/mirror/sync/source_registry.h"
#include "weir/registry/topic_reader.h"
#include "weir/runtime/semaphore.h"

namespace weir::mirror {

class SchemaCopier {
 public:
  SchemaCopier(const Destination& destination, SourceFactory& sources)
      : destination_(destination), sources_(sources), target_(destination.cluster) {}

  // Changes nothing. Fails if the registry cannot be read, or if the part that is read within a time limit has a conflict.
  Task<Result<void>> check(MirrorDefinition mirror, bool is_repeated, runtime::StopToken stop);
  // Reads for about a second, and writes the differences. Does nothing for a mirror that has no registry.
  Task<void> step(MirrorDefinition mirror, runtime::StopToken stop);
  // Precedes a forced promotion of `topics`, or of all if that is empty. Also applies if _schemas is mirrored as a topic.
  Task<Result<void>> reserve_ids(MirrorDefinition mirror, std::string topics, runtime::StopToken stop);
  bool is_scanning() const { return scan_began_at_.has_value() && error_.empty(); }
  // Makes step() scan at once until complete_at() has reached `time`.
  void require(MonoTime time) { required_at_ = time; }

  // All schemas that the source had at this time are imported.
  std::optional<MonoTime> complete_at() const { return complete_at_; }
  const std::string& error() const { return error_; }
  SyncFindings findings() const;
  // A promotion holds it, so that no import follows a local registration.
  runtime::Semaphore& write_lock() { return write_lock_; }

 private:
  Task<Result<void>> read_source(bool begins_scan, Duration limit);
  Task<Result<void>> read_target(bool creates_topic, runtime::StopToken stop);
  Result<void> check_cleanup_policy() const;
  Task<Result<void>> write_differences(const MirrorDefinition& mirror, runtime::StopToken stop);
  MonoTime now() const { return destination_.env.executor.now(); }

  const Destination& destination_;
  SourceFactory& sources_;
  std::optional<SourceRegistry> source_;
  registry::TopicReader target_;
  runtime::Semaphore write_lock_{1};
  std::optional<MonoTime> scan_began_at_;
  std::optional<MonoTime> complete_at_;
  MonoTime next_scan_at_{};
  MonoTime required_at_{};
  std::string error_;
};

}  // namespace weir::mirror
