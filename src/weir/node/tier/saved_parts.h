// Reads the parts of the object `cluster` that are stored in topics.
//
// Errors: those of client::Cluster. A result is never partial.
#pragma once

#include "weir/client/cluster.h"
#include "weir/metadata/service.h"
#include "weir/tier/cluster/cluster_object.h"

namespace weir::node {

class SavedPartReader {
 public:
  SavedPartReader(client::Cluster& cluster, metadata::MetadataService& metadata) : cluster_(cluster), metadata_(metadata) {}

  runtime::Task<Result<tier::GroupOffsets>> groups(client::Patience patience);
  // The last committed record of each key, in the order of the topic.
  runtime::Task<Result<std::vector<tier::SavedRecord>>> schemas(client::Patience patience);
  // Without a shared catalog, reads the objects file in `dir`. `previous` is the last result of any node.
  runtime::Task<Result<std::string>> sql(std::string dir, std::string previous, client::Patience patience);

 private:
  client::Cluster& cluster_;
  metadata::MetadataService& metadata_;
};

}  // namespace weir::node
