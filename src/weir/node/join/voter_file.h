// Lets a dedicated controller ask for a vote only until it has been a voter, so that a removed controller stays removed. The
// empty file weir-voter in the first log directory records that across restarts.
//
// Owner: Controller.
//
// Shard: runs on the broker shard.
#pragma once

#include <string>

#include "weir/metadata/subscriber.h"
#include "weir/node/component.h"
#include "weir/raft/quorum.h"

namespace weir::node {

// Subscribe it when the node has caught up with the quorum.
class VoterFile final : public metadata::MetadataSubscriber {
 public:
  VoterFile(NodeContext& context, raft::Quorum& quorum);

  runtime::Task<void> open();
  runtime::Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

 private:
  NodeContext& context_;
  raft::Quorum& quorum_;
  const std::string path_;
  bool has_been_voter_ = false;
  bool is_removed_ = false;
};

}  // namespace weir::node
