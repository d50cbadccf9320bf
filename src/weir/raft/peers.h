// The addresses of the other quorum nodes, and the requests sent to them.
//
// Owner: Replica. Call shut_down() before destroying this object.
//
// Shard: the metadata shard.
//
// Invariants: a learned address is never removed, so the node can still find the quorum after its bootstrap nodes are gone.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "weir/raft/messages.h"
#include "weir/rpc/pool.h"

namespace weir::raft {

class Peers {
 public:
  Peers(runtime::Environment env, const QuorumOptions& options);

  void update_endpoints(const VoterSet& voters);
  void update_endpoints(BrokerId id, std::vector<ListenerAddress> endpoints);
  // Records endpoints reported by another node, which may use a different listener than this node.
  void update_endpoints(const std::vector<NodeEndpoint>& nodes);
  // Returns the address of a node, or nullopt if it is unknown.
  std::optional<runtime::Endpoint> find(BrokerId id) const;
  // Returns the addresses to probe while the leader is unknown.
  std::vector<runtime::Endpoint> addresses() const;
  const Sender& sender() const { return sender_; }

  // Sends the core's request and waits for the response. Errors: kUnreachable (unknown address); propagates errors from
  // rpc::Connection.
  runtime::Task<Result<DecodedResponse>> send_request(Send send, VoterSet voters, rpc::Patience patience);
  runtime::Task<Result<protocol::FetchSnapshotResponse>> fetch_snapshot(BrokerId leader, protocol::FetchSnapshotRequest request,
                                                                        rpc::Patience patience);
  runtime::Task<void> shut_down() { return pool_.shut_down(); }

 private:
  std::optional<runtime::Endpoint> resolve_destination(BrokerId to);
  runtime::Endpoint select_endpoint(const std::vector<ListenerAddress>& endpoints) const;
  template <typename Request>
  runtime::Task<Result<DecodedResponse>> exchange(runtime::Endpoint to, rpc::Lane lane, Request request, rpc::Patience patience);

  const Sender sender_;
  const std::vector<runtime::Endpoint> bootstrap_;
  std::map<BrokerId, runtime::Endpoint> endpoints_;
  std::map<BrokerId, std::vector<ListenerAddress>> listeners_;  // as advertised by the nodes themselves
  size_t next_address_index_ = 0;                               // the next index into addresses()
  rpc::Pool pool_;
};

}  // namespace weir::raft
