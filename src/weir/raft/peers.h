// The addresses of the other quorum nodes, and the requests sent to them.
//
// Owner: Replica. Call shut_down() before destroying this object.
//
// Shard: the metadata shard.
//
// Invariants:
// - A learned address is never removed, so the node can still find the quorum after its bootstrap nodes are gone.
// - A candidate address is used for a voter only after the node there has accepted a request for that voter's ID and directory.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "weir/raft/messages.h"
#include "weir/rpc/pool.h"

namespace weir::raft {

class Peers {
 public:
  Peers(runtime::Environment env, const QuorumOptions& options);

  // Takes the endpoints that changed since the last call. The log may be older than an address learned otherwise.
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
  // Searches for a voter that did not accept `pre_vote` at its known address, by sending that request to the candidate addresses.
  // Does nothing without candidates, or while a search for this voter is running.
  runtime::Task<void> locate(ReplicaKey voter, VoteRequest pre_vote, runtime::StopToken stop);
  runtime::Task<Result<protocol::FetchSnapshotResponse>> fetch_snapshot(BrokerId leader, protocol::FetchSnapshotRequest request,
                                                                        rpc::Patience patience);
  runtime::Task<void> shut_down() { return pool_.shut_down(); }

 private:
  std::optional<runtime::Endpoint> resolve_destination(BrokerId to);
  runtime::Endpoint select_endpoint(const std::vector<ListenerAddress>& endpoints) const;
  template <typename Request>
  runtime::Task<Result<DecodedResponse>> exchange(runtime::Endpoint to, rpc::Lane lane, Request request, rpc::Patience patience);

  runtime::Environment environment_;
  const Sender sender_;
  const std::vector<runtime::Endpoint> bootstrap_;
  const std::vector<runtime::Endpoint> candidates_;
  const size_t voter_count_;
  std::set<BrokerId> locating_;
  std::map<BrokerId, std::vector<ListenerAddress>> recorded_;  // in the last voter set
  std::map<BrokerId, runtime::Endpoint> endpoints_;
  std::map<BrokerId, std::vector<ListenerAddress>> listeners_;  // as advertised by the nodes themselves
  size_t next_address_index_ = 0;                               // the next index into addresses()
  rpc::Pool pool_;
};

}  // namespace weir::raft
