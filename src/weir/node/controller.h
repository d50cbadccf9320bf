// The component that runs the metadata service: this node's member of the KRaft quorum and its metadata image.
//
// It also stops a second cluster. A first node that lost its data and has no --join forms a new cluster at its old address, where
// the members of the old cluster keep contacting it. A cluster with another node, or older than a day, only logs such requests.
#pragma once

#include <memory>
#include <string>

#include "weir/metadata/service.h"
#include "weir/node/component.h"
#include "weir/node/directories.h"
#include "weir/node/join/voter_file.h"

namespace weir::node {

class Controller final : public Component, private raft::ForeignClusterObserver {
 public:
  Controller(NodeContext& context, const Directories& directories) : context_(context), directories_(directories) {}

  Task<Result<void>> open() override;
  Task<Result<void>> stop() override;

  metadata::MetadataService& metadata() const { return *metadata_; }
  // For a dedicated controller, once it has caught up: asks for a vote, unless the node was removed.
  Task<void> join_quorum();

 private:
  Task<Result<void>> check_can_bootstrap() const;
  Task<Result<void>> check_not_second_cluster();
  Result<void> check_join_target() const;
  void on_foreign_request(const std::string& cluster_id, BrokerId sender) override;

  NodeContext& context_;
  const Directories& directories_;
  std::unique_ptr<metadata::MetadataService> metadata_;
  std::unique_ptr<VoterFile> voter_file_;
  TimestampMs formatted_at_ = 0;
  std::string foreign_cluster_id_;  // of the latest request from another cluster
  size_t foreign_requests_ = 0;     // consecutive requests from that cluster
  MonoTime next_foreign_warning_;
  bool is_second_cluster_ = false;
};

}  // namespace weir::node
