#include "weir/raft/core_leader.h"

#include <algorithm>

namespace weir::raft {
namespace {

// The voter set to write at the start of an epoch, if the log has none yet or has outdated endpoints for this node.
std::optional<VoterSet> voters_to_write(const CoreState& state) {
  const VoterSet& voters = state.log.voters();
  if (state.kraft_version == 0) return std::nullopt;
  const Voter* self = voters.find(state.options.self.id);
  const bool unnamed = state.log.voters_offset() == kNoOffset && state.log.start() == Offset(0);
  if (!unnamed && (self == nullptr || *self == state.options.self)) return std::nullopt;
  return self == nullptr ? voters : voters.with(state.options.self);
}

}  // namespace

Leader::Leader(CoreState& state)
    : state_(state),
      epoch_start_(state.log.end()),
      elected_at_(state.now),
      changes_(state, replicas_, epoch_start_),
      next_announcement_at_(state.now) {
  state_.append_control(true, voters_to_write(state_));
}

Offset Leader::synced_end(const Voter& voter) const {
  if (state_.is_self(voter)) {
    return state_.options.planted.leader_counts_unsynced ? state_.log.end() : state_.log.synced_end();
  }
  const ReplicaProgress* progress = replicas_.find(key_of(voter));
  return progress == nullptr ? Offset(0) : progress->end;
}

void Leader::advance_high_watermark() {
  const Offset reached = state_.log.voters().majority_value<Offset>([&](const Voter& voter) { return synced_end(voter); });
  if (reached <= epoch_start_ && !state_.options.planted.commit_old_epoch) return;
  state_.commit(reached);
}

MonoTime Leader::last_fetch(const Voter& voter) const {
  if (state_.is_self(voter)) return kFarFuture;
  const ReplicaProgress* progress = replicas_.find(key_of(voter));
  return progress == nullptr ? elected_at_ : std::max(elected_at_, progress->last_fetch);
}

MonoTime Leader::quorum_lost_at() const {
  const MonoTime last_majority_fetch =
      state_.log.voters().majority_value<MonoTime>([&](const Voter& voter) { return last_fetch(voter); });
  return last_majority_fetch == kFarFuture ? kFarFuture : last_majority_fetch + state_.options.quorum_timeout;
}

// The snapshot or diverging epoch for a replica that cannot continue from its fetch offset.
std::optional<FetchResult> Leader::find_divergence(const FetchRequest& message) const {
  const LogOutline& log = state_.log;
  const SnapshotId oldest = log.oldest_snapshot();
  const bool before_log = message.offset < oldest.end || message.last_epoch < oldest.epoch;
  const bool other_start = message.offset == oldest.end && message.last_epoch != oldest.epoch;
  if (oldest.end > Offset(0) && (before_log || other_start)) {
    return FetchResult{.snapshot = log.newest_snapshot()};
  }
  if (message.offset == Offset(0)) return std::nullopt;  // an empty log has no last epoch
  const EpochEnd known = log.end_of_epoch(message.last_epoch);
  if (known.epoch == message.last_epoch && message.offset <= known.end) return std::nullopt;
  return FetchResult{.diverging = known};
}

void Leader::reply_fetch(RequestId request, FetchResult result) {
  CoreResponse response = state_.make_response();
  response.fetch = std::move(result);
  response.fetch->high_watermark = state_.high_watermark;
  state_.out.reply.push_back({request, std::move(response)});
}

void Leader::on_fetch(RequestId request, const FetchRequest& message) {
  if (message.snapshot) {
    replicas_.touch(message.replica, state_.now);
    return reply_fetch(request);
  }
  const uint32_t process = message.incarnation.id;
  const bool is_own_copy = message.replica == state_.self() && process != 0 && process != state_.options.incarnation_id;
  const Admission admission =
      is_own_copy ? Admission::kDuplicate : replicas_.admit(message.replica, message.incarnation, state_.now);
  if (admission == Admission::kDuplicate) return state_.reply(request, ErrorCode::kDuplicateBrokerRegistration);
  const bool counts = admission == Admission::kCounted;
  if (std::optional<FetchResult> other = find_divergence(message)) {
    if (counts) replicas_.touch(message.replica, state_.now);
    return reply_fetch(request, std::move(*other));
  }
  if (counts) replicas_.on_fetch(message.replica, message.offset, state_.log.end(), state_.now);
  std::erase_if(delayed_fetches_, [&](const DelayedFetch& waiting) {
    if (waiting.replica != message.replica || waiting.incarnation_id != process) return false;
    reply_fetch(waiting.request);
    return true;
  });
  delayed_fetches_.push_back(
      {request, message.replica, process, message.offset, message.high_watermark, state_.now + message.wait});
}

void Leader::complete_delayed_fetches() {
  std::erase_if(delayed_fetches_, [&](const DelayedFetch& waiting) {
    const bool has_update = waiting.offset < state_.log.end() || waiting.high_watermark < state_.high_watermark;
    if (!has_update && state_.now < waiting.deadline) return false;
    reply_fetch(waiting.request);
    return true;
  });
}

void Leader::announce_epoch() {
  if (state_.now < next_announcement_at_) return;
  const Duration interval = state_.options.fetch_timeout / 2;
  next_announcement_at_ = state_.now + interval;
  for (const Voter& voter : state_.log.voters().voters()) {
    const ReplicaProgress* progress = replicas_.find(key_of(voter));
    if (state_.is_self(voter) || (progress != nullptr && state_.now - progress->last_fetch < interval)) continue;
    state_.send(voter.id, BeginEpochRequest{state_.options.self.id, state_.election.epoch});
  }
}

void Leader::tick() {
  advance_high_watermark();
  changes_.tick();
  complete_delayed_fetches();
  announce_epoch();
}

void Leader::resign() {
  changes_.fail_pending();
  for (const DelayedFetch& waiting : delayed_fetches_) state_.reply(waiting.request, ErrorCode::kNotLeaderOrFollower);
  delayed_fetches_.clear();
  std::vector<std::pair<Offset, BrokerId>> others;
  for (const Voter& voter : state_.log.voters().voters()) {
    if (voter.id != state_.options.self.id) others.emplace_back(synced_end(voter), voter.id);
  }
  std::sort(others.begin(), others.end(), std::greater<>());
  EndEpochRequest end{state_.options.self.id, state_.election.epoch, {}};
  for (const auto& [synced, voter] : others) end.successors.push_back(voter);
  for (const BrokerId voter : end.successors) state_.send(voter, end);
}

MonoTime Leader::wake_at() const {
  MonoTime when = quorum_lost_at();
  if (!state_.log.voters().is_only_voter(state_.self())) when = std::min(when, next_announcement_at_);
  for (const DelayedFetch& waiting : delayed_fetches_) when = std::min(when, waiting.deadline);
  return when;
}

}  // namespace weir::raft
