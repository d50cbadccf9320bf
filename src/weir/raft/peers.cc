#include "weir/raft/peers.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/raft/voter_changes.h"

namespace weir::raft {

namespace {

// Fetches wait at the leader and snapshot chunks are large, so both use their own connections and cannot delay a vote.
constexpr rpc::Lane kFetchLane = rpc::Lane::kOwn;
constexpr auto kSnapshotLane = static_cast<rpc::Lane>(static_cast<uint32_t>(rpc::Lane::kOwn) + 1);
constexpr auto kLocateLane = static_cast<rpc::Lane>(static_cast<uint32_t>(rpc::Lane::kOwn) + 2);
constexpr Duration kConnectTimeout = 1s;

}  // namespace

Peers::Peers(runtime::Environment env, const QuorumOptions& options)
    : environment_(env),
      sender_{options.cluster_id, {options.node_id, options.directory_id, options.listeners}},
      bootstrap_(options.bootstrap),
      candidates_(options.candidates),
      voter_count_(options.voter_count),
      pool_(env, {.connection = {.client_id = fmt::format("raft-client-{}", options.node_id), .identity = options.identity},
                  .connect_timeout = kConnectTimeout,
                  .backoff = {.first = 20ms, .max = 250ms}}) {}

// Selects the listener with the same name as this node's first one. All controllers use the same name, except during a migration
// to another listener.
runtime::Endpoint Peers::select_endpoint(const std::vector<ListenerAddress>& endpoints) const {
  const ListenerAddress* chosen = &endpoints.front();
  for (const ListenerAddress& endpoint : endpoints) {
    if (!sender_.self.endpoints.empty() && endpoint.name == sender_.self.endpoints[0].name) chosen = &endpoint;
  }
  return {chosen->host, chosen->port};
}

void Peers::update_endpoints(const VoterSet& voters) {
  for (const Voter& voter : voters.voters()) {
    std::vector<ListenerAddress>& recorded = recorded_[voter.id];
    if (recorded == voter.endpoints) continue;
    recorded = voter.endpoints;
    update_endpoints(voter.id, voter.endpoints);
  }
}

void Peers::update_endpoints(BrokerId id, std::vector<ListenerAddress> endpoints) {
  if (endpoints.empty()) return;
  endpoints_[id] = select_endpoint(endpoints);
  listeners_[id] = std::move(endpoints);
}

void Peers::update_endpoints(const std::vector<NodeEndpoint>& nodes) {
  for (const NodeEndpoint& node : nodes) {
    if (node.id == kNoBroker || node.endpoint.host.empty() || node.endpoint.port == 0) continue;
    const auto advertised = listeners_.find(node.id);
    const bool is_listed =
        advertised != listeners_.end() && std::ranges::any_of(advertised->second, [&](const ListenerAddress& one) {
          return runtime::Endpoint{one.host, one.port} == node.endpoint;
        });
    endpoints_[node.id] = is_listed ? select_endpoint(advertised->second) : node.endpoint;
  }
}

std::optional<runtime::Endpoint> Peers::find(BrokerId id) const {
  const auto found = endpoints_.find(id);
  return found == endpoints_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<runtime::Endpoint> Peers::addresses() const {
  std::vector<runtime::Endpoint> all = bootstrap_.empty() ? candidates_ : bootstrap_;
  for (const auto& [id, at] : endpoints_) {
    if (id != sender_.self.id && std::find(all.begin(), all.end(), at) == all.end()) all.push_back(at);
  }
  return all;
}

std::optional<runtime::Endpoint> Peers::resolve_destination(BrokerId to) {
  if (to != kNoBroker) return find(to);
  const std::vector<runtime::Endpoint> all = addresses();
  if (all.empty()) return std::nullopt;
  return all[next_address_index_++ % all.size()];
}

template <typename Request>
Task<Result<DecodedResponse>> Peers::exchange(runtime::Endpoint to, rpc::Lane lane, Request request, rpc::Patience patience) {
  WEIR_CO_TRY(const rpc::ConnectionPtr connection, co_await pool_.connection(std::move(to), lane, patience));
  WEIR_CO_TRY(const typename Request::Response response, co_await connection->call(std::move(request), patience));
  co_return from_wire(response);
}

Task<Result<DecodedResponse>> Peers::send_request(Send send, VoterSet voters, rpc::Patience patience) {
  const std::optional<runtime::Endpoint> to = resolve_destination(send.to);
  if (!to) co_return fail(ErrorCode::kUnreachable, fmt::format("the address of node {} is unknown", send.to));
  const Voter* voter = voters.find(send.to);
  const ReplicaKey key{send.to, voter == nullptr ? kZeroUuid : voter->directory_id};
  if (const auto* message = std::get_if<FetchRequest>(&send.message)) {
    co_return co_await exchange(*to, kFetchLane, to_wire(*message, sender_), patience);
  }
  if (const auto* message = std::get_if<VoteRequest>(&send.message)) {
    co_return co_await exchange(*to, rpc::Lane::kQuick, to_wire(*message, sender_, key), patience);
  }
  if (const auto* message = std::get_if<BeginEpochRequest>(&send.message)) {
    co_return co_await exchange(*to, rpc::Lane::kQuick, to_wire(*message, sender_, key), patience);
  }
  if (const auto* message = std::get_if<EndEpochRequest>(&send.message)) {
    co_return co_await exchange(*to, rpc::Lane::kQuick, to_wire(*message, sender_, voters), patience);
  }
  const auto& change = std::get<VoterRequest>(send.message);
  if (change.kind == VoterRequest::Kind::kUpdate) {
    co_return co_await exchange(*to, rpc::Lane::kQuick, make_update_voter_request(sender_, change.epoch), patience);
  }
  WEIR_ASSERT(change.kind == VoterRequest::Kind::kJoin);
  protocol::AddRaftVoterRequest request = make_add_voter_request(sender_, kConnectTimeout);
  // Automatic joining only grows a quorum from one voter to three. For other sizes the node asks as an operator would.
  const bool is_automatic =
      voter_count_ >= VoterChanges::kAutoJoinTargetVoters && voters.size() < VoterChanges::kAutoJoinTargetVoters;
  request.ack_when_committed = !is_automatic && voters.size() < voter_count_ && voters.find(sender_.self.id) == nullptr;
  co_return co_await exchange(*to, rpc::Lane::kQuick, std::move(request), patience);
}

Task<void> Peers::locate(ReplicaKey voter, VoteRequest pre_vote, runtime::StopToken stop) {
  WEIR_ASSERT(pre_vote.pre_vote);  // a vote would change the state of the node that receives it
  if (candidates_.empty() || !locating_.insert(voter.id).second) co_return;
  const std::optional<runtime::Endpoint> known = find(voter.id);
  for (const runtime::Endpoint& at : candidates_) {
    if (stop.stop_requested() || find(voter.id) != known) break;
    if (at == known) continue;
    const rpc::Patience patience{Deadline::at(environment_.executor.now() + kConnectTimeout), stop};
    const Result<DecodedResponse> decoded = co_await exchange(at, kLocateLane, to_wire(pre_vote, sender_, voter), patience);
    if (!decoded) continue;
    if (decoded->response.error == ErrorCode::kFencedLeaderEpoch) {
      // Apache Kafka checks the epoch before the voter, so this response does not identify the node.
      pre_vote.epoch = decoded->response.epoch;
      const Result<DecodedResponse> again = co_await exchange(at, kLocateLane, to_wire(pre_vote, sender_, voter), patience);
      if (!again || again->response.error != ErrorCode::kNone) continue;
    } else if (decoded->response.error != ErrorCode::kNone) {
      continue;
    }
    environment_.log.info("found node {} of the metadata quorum at {}", voter.id, at.text());
    endpoints_[voter.id] = at;
    break;
  }
  locating_.erase(voter.id);
}

Task<Result<protocol::FetchSnapshotResponse>> Peers::fetch_snapshot(BrokerId leader, protocol::FetchSnapshotRequest request,
                                                                    rpc::Patience patience) {
  const std::optional<runtime::Endpoint> to = find(leader);
  if (!to) co_return fail(ErrorCode::kUnreachable, fmt::format("the address of node {} is unknown", leader));
  WEIR_CO_TRY(const rpc::ConnectionPtr connection, co_await pool_.connection(*to, kSnapshotLane, patience));
  co_return co_await connection->call(std::move(request), patience);
}

}  // namespace weir::raft
