#include "weir/raft/voter_changes.h"

#include <algorithm>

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
  std::erase_if(joining_nodes_, [&](const Voter& one) { return one.id == voter.id; });
  if (joining_nodes_.size() == kJoiningNodesMax) joining_nodes_.erase(joining_nodes_.begin());
  joining_nodes_.push_back(voter);
  add_joining_nodes();
  state_.reply(request, state_.log.voters().contains(key_of(voter)) ? ErrorCode::kNone : ErrorCode::kRequestTimedOut);
}

void VoterChanges::add_joining_nodes() {
  const VoterSet& voters = state_.log.voters();
  std::erase_if(joining_nodes_, [&](const Voter& one) { return voters.find(one.id) != nullptr; });
  if (joining_nodes_.empty() || voters.size() >= kAutoJoinTargetVoters || !can_change()) return;
  std::vector<Voter> ready;
  std::copy_if(joining_nodes_.begin(), joining_nodes_.end(), std::back_inserter(ready),
               [&](const Voter& one) { return is_caught_up(one); });
  const size_t needed = voters.size() == 1 ? 2 : 1;
  if (ready.size() < needed) return;
  VoterSet grown = voters.with(ready[0]);
  if (state_.options.planted.add_two_voters_at_once && needed == 2) grown = grown.with(ready[1]);
  state_.append_control(false, std::move(grown));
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
