// Creates mirrors, and runs a Synchronizer for each while this broker is metadata::mirror_coordinator().
//
// Owner: the node. Its requests must have ended before stop().
//
// Shard: the broker shard.
//
// Errors: kNotController if another broker is the coordinator.
#pragma once

#include "weir/admin/mirror_messages.h"
#include "weir/mirror/sync/destination.h"

namespace weir::mirror {

class Synchronizer;

class MirrorCoordinator {
 public:
  MirrorCoordinator(const Destination& destination, SourceFactory& sources);

  // Call when the mirror state or the coordinator may have changed. The image need not be published yet.
  void on_metadata(const metadata::MetadataImage& image);
  Task<void> stop();

  Task<Result<admin::MirrorStatusList>> describe(std::string name, runtime::StopToken stop);
  Task<Result<void>> execute(std::string name, std::string action, admin::MirrorArguments arguments, bool validate_only,
                             runtime::StopToken stop);
  // With null, only the metric families.
  static void add_metrics(const MirrorCoordinator* self, std::string& text);

 private:
  static Task<void> follow_metadata(MirrorCoordinator* self);
  // Starts and stops synchronizers according to the published image.
  Result<void> reconcile();
  Result<std::shared_ptr<Synchronizer>> find(const std::string& name);
  Result<void> check_definition(const MirrorDefinition& mirror) const;
  Task<Result<void>> create(MirrorDefinition mirror, admin::CreateMirrorOptions options, runtime::StopToken stop);

  const Destination& destination_;
  SourceFactory& sources_;
  std::map<Uuid, std::shared_ptr<Synchronizer>> mirrors_;
  Offset changed_at_ = kNoOffset;
  BrokerId next_coordinator_ = kNoBroker;  // in that image
  runtime::Event changed_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::mirror
