#include "weir/raft/quorum_core.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/internal_topics.h"

namespace weir::raft {
namespace {

// The reason why a response shows that this node may not take part in the quorum, if it does.
std::optional<Error> exclusion_in(const CoreResponse& response, const CoreState& state) {
  if (response.error == ErrorCode::kDuplicateBrokerRegistration) {
    return Error(response.error, fmt::format("node {} is already running, and this data directory is a copy of its directory; to "
                                             "add a node, start it with an empty data directory and --join",
                                             state.options.self.id));
  }
  const LeaderEpoch own = state.election.epoch;
  const bool is_recovered = response.error == ErrorCode::kFencedLeaderEpoch && own != LeaderEpoch(0) && response.epoch > own &&
                            response.epoch - own > kEpochJumpMax;
  if (!is_recovered) return std::nullopt;
  return Error(response.error,
               fmt::format("the cluster was recovered with weir cluster recover, so the metadata log of node {} is "
                           "obsolete; if the node was kept, delete {} in its first log directory, otherwise move its data "
                           "directory away; then start it with --join",
                           state.options.self.id, kMetadataLogName));
}

}  // namespace

Core::Core(CoreOptions options, ElectionState election, LogOutline log)
    : state_(std::move(options), std::move(election), std::move(log)), election_(state_), follower_(state_) {}

Actions Core::step(const Event& event, MonoTime now) {
  WEIR_ASSERT(now >= state_.now, now.ns, state_.now.ns);
  state_.now = now;
  if (!started_) {
    started_ = true;
    state_.started_at = now;
    const bool alone = state_.log.voters().is_only_voter(state_.self());
    if (state_.leader() != kNoBroker && !alone) {
      become_follower(state_.leader());
    } else {
      become_unattached(alone ? Duration(0)
                              : state_.options.election_timeout + state_.random_delay(state_.options.election_jitter_max));
    }
  }
  std::visit([this](const auto& one) { on(one); }, event);
  run_timers();
  return state_.take_actions();
}

MonoTime Core::wake_at() const {
  if (!started_) return state_.now;
  switch (role_) {
    case Role::kLeader: return leader_->wake_at();
    case Role::kFollower: return follower_.wake_at();
    case Role::kUnattached: return std::min(follower_.wake_at(), may_be_candidate() ? election_.deadline() : kFarFuture);
    case Role::kProspective:
    case Role::kCandidate: return election_.wake_at();
  }
  WEIR_UNREACHABLE();
}

// ---- Events

void Core::on(const RequestReceived& received) {
  std::visit([&](const auto& message) { on_request(received.request, message); }, received.message);
}

void Core::on(const ResponseReceived& received) {
  state_.out.failure = exclusion_in(received.response, state_);
  if (state_.out.failure) return;
  maybe_transition(received.response.leader, received.response.epoch);
  if (follower_.on_response(received)) {
    // A leader that has resigned never leads the same epoch again.
    const CoreResponse& response = received.response;
    const bool gone = role_ == Role::kFollower && received.from == state_.election.leader && response.epoch == epoch() &&
                      response.error == ErrorCode::kNotLeaderOrFollower;
    if (!gone) return;
    state_.leader_resigned = true;
    become_unattached(state_.random_delay(state_.options.election_jitter_max));
  } else if (role_ == Role::kProspective || role_ == Role::kCandidate) {
    election_.record_vote(received);
  }
}

void Core::on(const ElectionStateSaved&) {
  state_.on_saved();
  if (role_ == Role::kCandidate && state_.all_saved()) election_.record_own_vote();
}

void Core::on(const Appended& appended) {
  WEIR_ASSERT(role_ == Role::kLeader);
  state_.log.append({state_.log.end(), appended.end, epoch(), std::nullopt});
}

void Core::on(const ShutdownRequested&) {
  shutting_down_ = true;
  if (role_ == Role::kLeader) {
    stop_leading();
    become_unattached(Duration(0));
  }
}

ErrorCode Core::validate_epoch(LeaderEpoch epoch) const {
  if (epoch < state_.election.epoch) return ErrorCode::kFencedLeaderEpoch;
  return epoch > state_.election.epoch ? ErrorCode::kUnknownLeaderEpoch : ErrorCode::kNone;
}

void Core::on_request(RequestId request, const VoteRequest& message) {
  maybe_transition(kNoBroker, message.epoch);
  if (const ErrorCode wrong = validate_epoch(message.epoch); wrong != ErrorCode::kNone) return state_.reply(request, wrong);
  const bool granted = election_.can_grant_vote(message, has_leader_contact());
  if (granted && !message.pre_vote && state_.election.voted == kNoBroker) {
    state_.election.voted = message.candidate.id;
    state_.election.voted_directory = message.candidate.directory_id;
    become_unattached(state_.options.election_timeout + state_.random_delay(state_.options.election_jitter_max));
  }
  CoreResponse response = state_.make_response();
  response.vote_granted = granted;
  state_.out.reply.push_back({request, std::move(response)});
}

void Core::on_request(RequestId request, const FetchRequest& message) {
  // A replica in a later epoch cannot follow any leader until the quorum reaches that epoch.
  maybe_transition(kNoBroker, message.epoch);
  if (const ErrorCode wrong = validate_epoch(message.epoch); wrong != ErrorCode::kNone) return state_.reply(request, wrong);
  if (role_ != Role::kLeader) return state_.reply(request, ErrorCode::kNotLeaderOrFollower);
  leader_->on_fetch(request, message);
}

void Core::on_request(RequestId request, const BeginEpochRequest& message) {
  maybe_transition(message.leader, message.epoch);
  state_.reply(request, validate_epoch(message.epoch));
}

void Core::on_request(RequestId request, const EndEpochRequest& message) {
  maybe_transition(message.leader, message.epoch);
  const ErrorCode wrong = validate_epoch(message.epoch);
  state_.reply(request, wrong);
  if (wrong != ErrorCode::kNone || message.leader != state_.election.leader || role_ == Role::kLeader) return;
  state_.leader_resigned = true;
  if (role_ != Role::kFollower) return;
  // The preferred successor starts an election immediately, and the others at staggered times.
  const auto place = std::ranges::find(message.successors, state_.options.self.id) - message.successors.begin();
  become_unattached(state_.options.election_jitter_max / 4 * std::min<int64_t>(place, 4));
}

void Core::on_request(RequestId request, const VoterRequest& message) {
  if (message.kind == VoterRequest::Kind::kUpdate && message.epoch != kNoLeaderEpoch) {
    if (const ErrorCode wrong = validate_epoch(message.epoch); wrong != ErrorCode::kNone) return state_.reply(request, wrong);
  }
  if (role_ != Role::kLeader) return state_.reply(request, ErrorCode::kNotLeaderOrFollower);
  // A static sole voter must be recorded in the log before another is added. The first batch of a new epoch does that.
  if (state_.kraft_version == 0 && state_.log.voters().is_only_voter(state_.self()) && leader_->is_serving()) {
    state_.kraft_version = kKraftVersionMax;
    stop_leading();
    start_election();
    return state_.reply(request, ErrorCode::kRequestTimedOut);  // the sender retries
  }
  leader_->on_voter_request(request, message);
}

void Core::maybe_transition(BrokerId leader, LeaderEpoch epoch) {
  if (epoch < state_.election.epoch) return;
  // Ignore an implausibly large jump. A node without any epoch yet accepts every epoch.
  const bool fresh = state_.election.epoch == LeaderEpoch(0);
  if (!fresh && epoch - state_.election.epoch > kEpochJumpMax) return;
  const bool names_other = leader != kNoBroker && leader != state_.options.self.id;
  if (epoch > state_.election.epoch) {
    stop_leading();
    state_.enter_epoch(epoch);
    if (names_other) return become_follower(leader);
    return become_unattached(state_.options.election_timeout + state_.random_delay(state_.options.election_jitter_max));
  }
  if (!names_other || state_.leader_resigned || role_ == Role::kFollower || role_ == Role::kLeader) return;
  // A prospective node already knows its unresponsive leader; hearing that name again must not end the pre-vote.
  const bool is_new = state_.election.leader == kNoBroker;
  if (is_new || (role_ == Role::kUnattached && state_.election.leader == leader)) become_follower(leader);
}

// ---- Time

void Core::run_timers() {
  switch (role_) {
    case Role::kLeader:
      leader_->tick();
      if (!leader_->quorum_lost() && !leader_->is_removed()) return;
      stop_leading();
      return become_unattached(state_.options.election_timeout + state_.random_delay(state_.options.election_jitter_max));
    case Role::kUnattached:
    case Role::kFollower: return run_follower();
    case Role::kProspective:
    case Role::kCandidate: return run_election();
  }
}

void Core::run_follower() {
  const bool timed_out = role_ == Role::kFollower && follower_.leader_timed_out();
  const bool due = role_ == Role::kUnattached && state_.now >= election_.deadline();
  if ((timed_out || due) && may_be_candidate()) return start_election();
  if (timed_out) become_unattached(Duration(0));
  follower_.tick();
}

void Core::run_election() {
  const Election::Outcome outcome = election_.outcome();
  if (outcome == Election::Outcome::kWon) return role_ == Role::kCandidate ? become_leader() : become_candidate();
  const bool is_late = state_.now >= election_.deadline();
  // A sole voter has no competitor, so it waits for its vote to reach the disk however long that takes.
  const bool is_alone = state_.log.voters().is_only_voter(state_.self());
  if (outcome == Election::Outcome::kLost || (is_late && !is_alone)) return abandon_election();
  if (is_late) election_.reset_timeout(state_.options.election_timeout);
  election_.tick();
}

// ---- Roles

void Core::stop_leading() {
  if (leader_ == nullptr) return;
  state_.leader_resigned = true;
  leader_->resign();
  leader_.reset();
}

void Core::become_follower(BrokerId leader) {
  WEIR_ASSERT(leader_ == nullptr && leader != state_.options.self.id, leader);
  WEIR_ASSERT(state_.election.leader == kNoBroker || state_.election.leader == leader, state_.election.leader, leader);
  role_ = Role::kFollower;
  state_.election.leader = leader;
  follower_.follow();
}

void Core::become_unattached(Duration before_election) {
  WEIR_ASSERT(leader_ == nullptr);
  role_ = Role::kUnattached;
  election_.reset_timeout(before_election);
  follower_.discover();
}

void Core::start_election() {
  follower_.stop();
  if (state_.log.voters().is_only_voter(state_.self())) return become_candidate();
  role_ = Role::kProspective;
  election_.begin(true);
}

void Core::become_candidate() {
  role_ = Role::kCandidate;
  state_.enter_epoch(epoch().next());
  // For a sole voter, the vote and its result are one write.
  if (state_.log.voters().is_only_voter(state_.self())) {
    state_.election.leader = state_.options.self.id;
  } else {
    state_.election.voted = state_.options.self.id;
    state_.election.voted_directory = state_.options.self.directory_id;
  }
  election_.begin(false);
}

void Core::become_leader() {
  role_ = Role::kLeader;
  state_.election.leader = state_.options.self.id;
  state_.election.voted = kNoBroker;
  state_.election.voted_directory = kZeroUuid;
  leader_ = std::make_unique<Leader>(state_);
  leader_->tick();
}

// After a rejection or timeout, follows the known leader if there is one, and otherwise retries after a random delay.
void Core::abandon_election() {
  if (state_.leader() != kNoBroker) return become_follower(state_.leader());
  become_unattached(state_.random_delay(state_.options.election_jitter_max));
}

}  // namespace weir::raft
