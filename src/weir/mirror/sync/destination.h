// This cluster, as mirrors use it: changes of its metadata, and the status of its partition leaders.
//
// Owner: the node. Its references outlive it.
//
// Shard: the broker shard.
#pragma once

#include "weir/coordinator/peers.h"
#include "weir/http/client.h"
#include "weir/metadata/mirror_change.h"
#include "weir/metadata/service.h"
#include "weir/mirror/fetch/fetch_manager.h"

namespace weir::mirror {

// The response to kMirrorLeaderResource.
std::string encode_leader_report(const metadata::MetadataImage& image, std::string_view mirror,
                                 std::vector<LeaderStatus> partitions);

struct Destination {
  runtime::Environment& env;
  metadata::MetadataService& service;
  coordinator::Peers& peers;
  client::Cluster& cluster;
  const metadata::StaticConfig& config;
  BrokerId self;
  bool has_authorizer = false;
  http::ClientOptions http_options = {};  // the outbound rules and the proxy

  std::vector<BrokerId> voters() const;

  // Returns the outcome of each change, once this broker's image has them.
  Task<Result<std::vector<Result<void>>>> apply_each(std::vector<metadata::MirrorChange> changes, runtime::StopToken stop) const;
  Task<Result<void>> apply(metadata::MirrorChange change, runtime::StopToken stop) const;
  // Fails for a topic whose phase has changed since `image`. The topics that stop get mirror.is_clean.
  Task<Result<void>> set_phases(const MirrorDefinition& mirror, metadata::ImageRef image,
                                std::map<std::string, MirrorPhase> phases, runtime::StopToken stop) const;

  // The topics in `image`, by name. Only a report from its leader epoch counts. A promoted topic is shown as stopping, without
  // partitions, until all leaders accept writes.
  Task<std::vector<admin::MirrorTopicStatus>> read_topics(const MirrorDefinition& mirror, metadata::ImageRef image,
                                                          runtime::StopToken stop) const;
};

}  // namespace weir::mirror
