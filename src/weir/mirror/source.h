// A client of a mirror's source cluster, with its login, its TLS settings and the node's outbound rules.
//
// Owner: its user, who awaits cluster().shut_down() before destroying it. Secrets and certificates are read when it is opened, so
// open a new one after a failure, and when is_for() is false.
//
// Shard: the broker shard.
#pragma once

#include <memory>
#include <set>

#include "weir/client/cluster.h"
#include "weir/protocol/weir/mirror_state.h"

namespace weir::runtime {
class ShardPool;
}
namespace weir::connect {
class Context;
}

namespace weir::mirror {

class Source {
 public:
  // `network` applies the outbound rules and TLS.
  Source(MirrorDefinition definition, std::unique_ptr<runtime::Network> network, const runtime::Environment& env,
         client::ClientOptions options);

  // For further connections, use its environment() and options().identity.
  client::Cluster& cluster() { return cluster_; }
  // Whether `definition` has the same addresses and client options.
  bool is_for(const MirrorDefinition& definition) const;
  // Call it after a Metadata request. Errors: kInconsistentClusterId.
  Result<void> check_cluster_id() const;
  // Those of `names` that the source confirms not to have. A topic that it hides from the user is not among them.
  Task<Result<std::set<std::string>>> find_absent_topics(std::vector<std::string> names, rpc::Patience patience);

 private:
  MirrorDefinition definition_;
  std::unique_ptr<runtime::Network> network_;
  client::Cluster cluster_;
};

class SourceFactory {
 public:
  // `context` limits addresses and secrets as it does for connectors. It outlives the factory and the sources.
  explicit SourceFactory(connect::Context& context, runtime::ShardPool* shards = nullptr) : context_(context), shards_(shards) {}

  // Does not connect. Errors: kInvalidConfig, kPermissionDenied, kUnavailable (a secret is missing). None contains a secret.
  // `brokers` are tried after the addresses of the definition.
  Task<Result<std::unique_ptr<Source>>> open(MirrorDefinition definition, std::vector<runtime::Endpoint> brokers = {});
  // The options for definition.registry, without their prefix. Errors: as above.
  Task<Result<SourceConfig>> registry_options(MirrorDefinition definition);

 private:
  connect::Context& context_;
  runtime::ShardPool* shards_;
};

}  // namespace weir::mirror
