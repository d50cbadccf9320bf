// The records that a newly elected controller writes before it serves requests.
//
// Shard: the metadata shard.
#pragma once

#include <string>

#include "weir/base/error.h"
#include "weir/metadata/controller/self_registration.h"
#include "weir/metadata/controller/write_queue.h"
#include "weir/metadata/image_publisher.h"
#include "weir/raft/quorum.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task.h"

namespace weir::metadata {

// The dependencies of activate_controller(). The referenced objects must outlive the call.
struct ActivationContext {
  runtime::Disk& disk;
  raft::Quorum& quorum;
  const ImagePublisher& images;
  const SelfRegistration& registration;
  const std::string& log_dir;
};

// Aborts a metadata transaction that the previous controller left open, starts `writes`, bootstraps a new cluster, checks the
// finalized features, registers this controller, and elects leaders for leaderless partitions.
//
// Errors: kUnsupportedFeature, kMalformedFile and kDiskError, each with a message for the operator; propagates errors from
// WriteQueue::append().
runtime::Task<Result<void>> activate_controller(ActivationContext activation, WriteQueue& writes);

}  // namespace weir::metadata
