// Issues producer IDs from blocks allocated by the controller. An ID is never issued twice.
//
// Owner: the node.
//
// Shard: runs on the broker shard.
//
// Format: ProducerIdsRecord in the metadata log (KIP-730).
#pragma once

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/metadata/service.h"
#include "weir/runtime/semaphore.h"

namespace weir::coordinator {

class ProducerIds {
 public:
  ProducerIds(runtime::Environment& environment, metadata::MetadataService& metadata, BrokerId self)
      : environment_(environment), metadata_(metadata), self_(self) {}

  // Returns an unused producer ID. Errors: kRequestTimedOut (on timeout or cancellation), or any error from the controller.
  runtime::Task<Result<ProducerId>> next(rpc::Patience patience);

 private:
  runtime::Task<Result<void>> allocate(const rpc::Patience& patience);

  runtime::Environment& environment_;
  metadata::MetadataService& metadata_;
  BrokerId self_;
  runtime::Semaphore allocating_{1};
  ProducerId next_{0};
  int32_t remaining_ = 0;
};

}  // namespace weir::coordinator
