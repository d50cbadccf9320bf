// The registration of this node's controller: its ID, incarnation, listeners and supported features.
//
// Owner: Controller. The object is immutable; the incarnation ID is fixed for the lifetime of the process.
#pragma once

#include <vector>

#include "weir/base/ids.h"
#include "weir/base/uuid.h"
#include "weir/metadata/image.h"
#include "weir/protocol/controller_registration.h"
#include "weir/raft/quorum.h"

namespace weir::metadata {

class SelfRegistration {
 public:
  SelfRegistration(BrokerId node, Uuid incarnation, std::vector<raft::ListenerAddress> listeners);

  protocol::ControllerRegistrationRequest request() const;
  // Whether `image` has the current listeners and features, or its metadata.version does not support controller registrations.
  // The incarnation is not compared, which saves a write at every start.
  bool is_current(const MetadataImage& image) const;

 private:
  BrokerId node_;
  Uuid incarnation_;
  std::vector<raft::ListenerAddress> listeners_;
};

}  // namespace weir::metadata
