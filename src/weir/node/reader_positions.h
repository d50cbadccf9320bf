// Reads the positions for which retention waits, with one request to each group coordinator. The start offset of a share group
// takes a further request for each partition.
//
// Owner: Broker.
//
// Shard: runs on the broker shard.
//
// Errors: none. A position that cannot be read is unknown, and holds everything.
#pragma once

#include "weir/replication/retention_holds.h"

namespace weir::server {
struct Services;
}

namespace weir::node {

class CoordinatorPositions final : public replication::ReaderPositions {
 public:
  explicit CoordinatorPositions(server::Services& services) : services_(services) {}

  runtime::Task<void> read(std::vector<replication::HeldPartition>* partitions, Deadline deadline,
                           runtime::StopToken stop) override;

 private:
  server::Services& services_;
};

}  // namespace weir::node
