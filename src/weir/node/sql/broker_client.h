// Connects the engine in the SQL process to its own broker. Kafka connections and permission checks both use the process link.
// Other brokers are reached over the network.
//
// Owner: SqlChild. Call close() after the engine has stopped.
//
// Shard: runs on the engine shard.
#pragma once

#include "weir/client/cluster.h"
#include "weir/engine/authorizer.h"
#include "weir/node/sql/call_pool.h"

namespace weir::node {

class BrokerClient final : public rpc::Transport, public engine::Authorizer {
 public:
  // `address` is the broker's advertised inter-broker address. `environment` and `link` outlive the client.
  BrokerClient(runtime::Environment& environment, runtime::ProcessLink& link, runtime::Endpoint address);

  // Options for a Kafka client that uses this transport.
  client::ClientOptions client_options();
  Task<void> close();

  bool reaches(const runtime::Endpoint& to) const override { return to == address_; }
  Task<Result<rpc::ConnectionPtr>> connect(runtime::Endpoint to, rpc::Patience patience) override;

  // If the broker cannot be reached for kAttemptsMax attempts, the permission is denied.
  Task<std::vector<bool>> are_allowed(auth::Caller caller, std::vector<engine::AclCheck> needs) override;
  Task<std::optional<Uuid>> user_id(auth::Principal user) override;
  Task<bool> may_alter_cluster(auth::Caller caller) override;
  Task<auth::RoleDirectory> roles_of(auth::Caller caller) override;
  std::optional<uint64_t> version() const override { return access_changes_->load(); }

 private:
  static constexpr int kAttemptsMax = 100;

  // A Network that connects to the broker regardless of the address.
  struct LinkNetwork final : runtime::Network {
    explicit LinkNetwork(runtime::ProcessLink& link) : link(link) {}
    Task<Result<std::unique_ptr<runtime::Listener>>> listen(runtime::Endpoint at) override;
    Task<Result<runtime::Endpoint>> probe(runtime::Endpoint at) override;
    Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to, Deadline deadline) override;
    runtime::ProcessLink& link;
  };
  template <typename Call>
  Task<Result<typename Call::Response>> call_with_retries(Call call);

  LinkNetwork network_;
  runtime::Environment environment_;  // uses `network_` as its network
  const runtime::Endpoint address_;
  const runtime::SharedCounter access_changes_;  // see RegisteredNodes
  CallPool calls_;
  runtime::TaskGroup connections_;
};

}  // namespace weir::node
