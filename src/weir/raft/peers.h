// The other nodes of the quorum: where they are reached, and requests to them.
//
// Owner    the quorum's driver. shut_down() before destroying it.
// Shard    the metadata shard.
// Holds    whatever address was learned is kept, so that the loss of those that the node was given orphans nobody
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

  void learn(const VoterSet& voters);
  void learn(BrokerId id, std::vector<ListenerAddress> endpoints);
  // As others reach them, who may do so by another listener than this node.
  void learn(const std::vector<KnownNode>& nodes);
  // Nothing when it is not known.
  std::optional<runtime::Endpoint> find(BrokerId id) const;
  // Where a leader is looked for while nobody is known to lead.
  std::vector<runtime::Endpoint> addresses() const;
  const Sender& sender() const { return sender_; }

  // Sends what the core says and waits for the answer. Errors: kUnreachable (no address is known), those of rpc::Connection.
  runtime::Task<Result<DecodedResponse>> send_request(Send send, VoterSet voters, rpc::Patience patience);
  runtime::Task<Result<protocol::FetchSnapshotResponse>> fetch_snapshot(BrokerId leader, protocol::FetchSnapshotRequest request,
                                                                        rpc::Patience patience);
  runtime::Task<void> shut_down() { return pool_.shut_down(); }

 private:
  std::optional<runtime::Endpoint> choose(BrokerId to);
  runtime::Endpoint select_endpoint(const std::vector<ListenerAddress>& endpoints) const;
  template <typename Request>
  runtime::Task<Result<DecodedResponse>> exchange(runtime::Endpoint to, rpc::Lane lane, Request request, rpc::Patience patience);

  const Sender sender_;
  const std::vector<runtime::Endpoint> bootstrap_;
  std::map<BrokerId, runtime::Endpoint> known_;
  std::map<BrokerId, std::vector<ListenerAddress>> listeners_;  // where they said so themselves
  size_t turn_ = 0;                                             // among all addresses, while nobody is known to lead
  rpc::Pool pool_;
};

}  // namespace weir::raft
