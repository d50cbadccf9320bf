#include "weir/raft/voter_changes.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace weir::raft {

bool VoterChanges::can_change() const {
  if (state_.out.append || state_.high_watermark <= epoch_start_) return false;
  return state_.options.planted.concurrent_voter_changes || state_.log.voters_offset() < state_.high_watermark;
}

bool VoterChanges::is_caught_up(const Voter& voter) const {
  return replicas_.is_caught_up(key_of(voter), state_.now, state_.options.quorum_timeout);
}

ErrorCode VoterChanges::validate_request(const VoterRequest& message) const {
  const VoterSet& voters = state_.log.voters();
  if (message.kind == VoterRequest::Kind::kAdd) {
    if (voters.find(message.voter.id) != nullptr) return ErrorCode::kDuplicateVoter;
    if (!is_caught_up(message.voter)) return ErrorCode::kRequestTimedOut;
  } else {
    if (!voters.contains(key_of(message.voter))) return ErrorCode::kVoterNotFound;
    if (message.kind == VoterRequest::Kind::kRemove && voters.size() == 1) return ErrorCode::kInvalidRequest;
  }
  return can_change() ? ErrorCode::kNone : ErrorCode::kRequestTimedOut;
}

void VoterChanges::on_request(RequestId request, const VoterRequest& message) {
  if (state_.kraft_version == 0) return state_.reply(request, ErrorCode::kUnsupportedVersion);
  // A copy of a running node must not put its own address into the voter set.
  const bool is_from_node = message.kind == VoterRequest::Kind::kJoin || message.kind == VoterRequest::Kind::kUpdate;
  if (is_from_node && replicas_.is_contested(key_of(message.voter), state_.now)) {
    return state_.reply(request, ErrorCode::kRequestTimedOut);
  }
  if (message.kind == VoterRequest::Kind::kJoin) return join(request, message.voter);
  const ErrorCode rejected = validate_request(message);
  if (rejected != ErrorCode::kNone) return state_.reply(request, rejected);
  const VoterSet& voters = state_.log.voters();
  const bool removes = message.kind == VoterRequest::Kind::kRemove;
  pending_changes_.push_back({request, state_.log.end()});
  state_.append_control(false, removes ? voters.without(message.voter.id) : voters.with(message.voter));
}

void VoterChanges::join(RequestId request, const Voter& voter) {
  if (state_.log.voters().contains(key_of(voter))) return state_.reply(request, ErrorCode::kNone);
  const auto known = std::ranges::find(joining_nodes_, key_of(voter), [](const JoiningNode& one) { return key_of(one.voter); });
  if (known != joining_nodes_.end()) {
    known->voter = voter;
    known->last_request = state_.now;
  } else if (joining_nodes_.size() < kJoiningNodesMax) {
    joining_nodes_.push_back({voter, state_.now, state_.now});
  }
  add_joining_nodes();
  state_.reply(request, state_.log.voters().contains(key_of(voter)) ? ErrorCode::kNone : ErrorCode::kRequestTimedOut);
}

void VoterChanges::add_joining_nodes() {
  std::erase_if(joining_nodes_, [&](const JoiningNode& one) {
    return state_.log.voters().contains(key_of(one.voter)) || state_.now - one.last_request > kJoinRequestLifetime;
  });
  if ((joining_nodes_.empty() && !exchange_) || !can_change()) return;
  std::optional<VoterSet> next = complete_exchange();
  if (!next) next = replace_directory();
  if (!next) next = grow();
  if (!next) next = spread_over_racks();
  if (next) state_.append_control(false, std::move(next));
}

bool VoterChanges::is_ready(const JoiningNode& node) const {
  return is_caught_up(node.voter) && !state_.members.has_left(key_of(node.voter));
}

bool VoterChanges::is_active(const Voter& voter) const { return state_.is_self(voter) || is_caught_up(voter); }

bool VoterChanges::has_active_majority(const VoterSet& voters) const {
  const auto active = std::ranges::count_if(voters.voters(), [&](const Voter& voter) { return is_active(voter); });
  return static_cast<size_t>(active) >= voters.majority();
}

// Nodes without a rack count as one rack.
size_t VoterChanges::voters_in_rack_of(BrokerId id) const {
  const std::string_view rack = state_.members.rack_of(id);
  return static_cast<size_t>(std::ranges::count(state_.log.voters().voters(), rack,
                                                [&](const Voter& voter) { return state_.members.rack_of(voter.id); }));
}

std::optional<VoterSet> VoterChanges::complete_exchange() {
  if (!exchange_) return std::nullopt;
  const Exchange exchange = *exchange_;
  exchange_.reset();
  const VoterSet& voters = state_.log.voters();
  if (exchange.outgoing) {
    // If a voter has failed meanwhile, the quorum keeps the additional one.
    VoterSet next = voters.without(exchange.outgoing->id);
    if (!voters.contains(*exchange.outgoing) || !has_active_majority(next)) return std::nullopt;
    return next;
  }
  for (const JoiningNode& node : joining_nodes_) {
    if (key_of(node.voter) == exchange.incoming && is_ready(node)) return voters.with(node.voter);
  }
  return std::nullopt;
}

// One record for both halves would allow two disjoint majorities if the old directory returned.
std::optional<VoterSet> VoterChanges::replace_directory() {
  const VoterSet& voters = state_.log.voters();
  for (const JoiningNode& node : joining_nodes_) {
    const Voter* old = voters.find(node.voter.id);
    if (old == nullptr || state_.is_self(*old) || !is_ready(node) || state_.members.contradicts(key_of(node.voter))) continue;
    const ReplicaProgress* progress = replicas_.find(key_of(*old));
    const MonoTime last_fetch = progress == nullptr ? elected_at_ : std::max(elected_at_, progress->last_fetch);
    VoterSet next = voters.without(old->id);
    if (state_.now - last_fetch < state_.options.quorum_timeout || !has_active_majority(next)) continue;
    exchange_ = Exchange{key_of(node.voter), std::nullopt};
    return next;
  }
  return std::nullopt;
}

std::optional<VoterSet> VoterChanges::grow() const {
  const VoterSet& voters = state_.log.voters();
  if (voters.size() >= kAutoJoinTargetVoters) return std::nullopt;
  std::vector<Voter> ready;
  for (const JoiningNode& node : joining_nodes_) {
    if (voters.find(node.voter.id) == nullptr && is_ready(node)) ready.push_back(node.voter);
  }
  const size_t needed = voters.size() == 1 ? 2 : 1;
  if (ready.size() < needed) return std::nullopt;
  if (state_.options.planted.add_two_voters_at_once && needed == 2) return voters.with(ready[0]).with(ready[1]);
  return voters.with(*std::ranges::min_element(ready, {}, [&](const Voter& voter) { return voters_in_rack_of(voter.id); }));
}

// The new voter is added first, so that the quorum tolerates a failure throughout. The leader keeps its vote.
std::optional<VoterSet> VoterChanges::spread_over_racks() {
  const VoterSet& voters = state_.log.voters();
  const auto has_rack = [&](const Voter& voter) { return !state_.members.rack_of(voter.id).empty(); };
  if (voters.size() != kAutoJoinTargetVoters) return std::nullopt;
  if (!std::ranges::all_of(voters.voters(), [&](const Voter& voter) { return has_rack(voter) && is_active(voter); })) {
    return std::nullopt;
  }
  const auto outgoing = std::ranges::find_if(
      voters.voters(), [&](const Voter& voter) { return !state_.is_self(voter) && voters_in_rack_of(voter.id) > 1; });
  if (outgoing == voters.voters().end()) return std::nullopt;
  for (const JoiningNode& node : joining_nodes_) {
    const bool adds_rack = has_rack(node.voter) && voters_in_rack_of(node.voter.id) == 0;
    if (!adds_rack || !is_ready(node) || node.last_request - node.first_request < kRackChangeDelay) continue;
    exchange_ = Exchange{key_of(node.voter), key_of(*outgoing)};
    return voters.with(node.voter);
  }
  return std::nullopt;
}

void VoterChanges::tick() {
  std::erase_if(pending_changes_, [&](const PendingChange& waiting) {
    const bool committed = waiting.offset < state_.high_watermark;
    if (committed) state_.reply(waiting.request, ErrorCode::kNone);
    return committed;
  });
  add_joining_nodes();
}

void VoterChanges::fail_pending() {
  for (const PendingChange& waiting : pending_changes_) state_.reply(waiting.request, ErrorCode::kNotLeaderOrFollower);
  pending_changes_.clear();
}

}  // namespace weir::raft
