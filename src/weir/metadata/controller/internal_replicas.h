// Adds replicas to the internal topics (has_managed_replicas) as brokers join, and replaces the replicas of brokers that have
// been unregistered. It only starts ordinary reassignments, and never takes a replica from a registered broker.
//
// Owner: the active controller's periodic task. Performs no I/O.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "weir/base/time.h"
#include "weir/metadata/controller/draft.h"

namespace weir::metadata {

class InternalReplicas {
 public:
  // A broker gets no replica for this long after it has given one up, because it may be about to be removed.
  static constexpr Duration kDrainPeriod = 60s;
  // No further topic is started while this many partitions of internal topics are being reassigned.
  static constexpr size_t kReassignmentsMax = 200;

  // Returns the changes to make now. `image` is that of `context`.
  std::vector<MetadataRecord> plan(const ControllerContext& context, ImageRef image, MonoTime now);

 private:
  void note_removed_replicas(const Topic& topic, MonoTime now);
  std::set<BrokerId> draining_brokers(const MetadataImage& image, MonoTime now);

  ImageRef previous_;
  bool is_complete_ = false;  // no topic of `previous_` lacks replicas
  std::map<BrokerId, MonoTime> draining_until_;
};

}  // namespace weir::metadata
