#include "weir/replication/followers.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::replication {

EligibleBrokers::EligibleBrokers(const metadata::MetadataImage& image, const std::vector<BrokerId>& replicas) {
  for (const BrokerId replica : replicas) {
    const metadata::Broker* broker = image.broker(replica);
    if (broker != nullptr && !broker->fenced && !broker->in_controlled_shutdown) add(replica, broker->epoch);
  }
}

bool EligibleBrokers::contains(BrokerId broker, BrokerEpoch epoch) const {
  return std::ranges::any_of(brokers_, [&](const Broker& known) { return known.id == broker && known.epoch == epoch; });
}

bool Follower::is_caught_up(Offset log_end, MonoTime now, Duration lag_max) const {
  return end >= log_end || (last_caught_up && now - *last_caught_up <= lag_max);
}

Followers::Followers(const metadata::Partition& state, BrokerId leader, MonoTime now) : leader_(leader) {
  apply(state);
  for (Follower& follower : followers_) {
    if (std::ranges::contains(state.isr, follower.id)) follower.last_caught_up = now;
  }
}

void Followers::apply(const metadata::Partition& state) {
  std::vector<Follower> followers;
  for (const BrokerId replica : state.replicas) {
    if (replica == leader_) continue;
    const Follower* known = find(replica);
    followers.push_back(known != nullptr ? *known : Follower{.id = replica});
  }
  followers_ = std::move(followers);
}

void Followers::on_log_growth(Offset end, MonoTime now) {
  for (Follower& follower : followers_) {
    if (follower.end >= end) follower.last_caught_up = now;
  }
}

const Follower* Followers::find(BrokerId broker) const {
  const auto found = std::ranges::find(followers_, broker, &Follower::id);
  return found == followers_.end() ? nullptr : &*found;
}

Result<std::optional<storage::EpochEnd>> Followers::on_fetch(const FollowerFetch& fetch, const storage::EpochEnd& epoch_end,
                                                             LeaderLog log, MonoTime now) {
  WEIR_ASSERT(log.start <= log.end, log.start, log.end);
  const auto follower = std::ranges::find(followers_, fetch.broker, &Follower::id);
  if (follower == followers_.end()) return fail(ErrorCode::kUnknownTopicOrPartition);
  if (fetch.broker_epoch < follower->epoch) return fail(ErrorCode::kNotLeaderOrFollower);
  if (fetch.offset < log.start) return fail(ErrorCode::kOffsetOutOfRange);
  if (fetch.last_fetched_epoch != kNoLeaderEpoch) {
    if (epoch_end.end_offset == kNoOffset) return fail(ErrorCode::kOffsetOutOfRange);
    WEIR_ASSERT(epoch_end.leader_epoch <= fetch.last_fetched_epoch, epoch_end.leader_epoch, fetch.last_fetched_epoch);
    if (epoch_end.leader_epoch < fetch.last_fetched_epoch || epoch_end.end_offset < fetch.offset) return epoch_end;
  }
  if (fetch.offset > log.end) return fail(ErrorCode::kOffsetOutOfRange);

  // A follower that has lost records is no longer caught up, however recently it was.
  if (fetch.offset < follower->end) {
    follower->last_caught_up.reset();
    follower->leader_end = kNoOffset;
  }
  // A follower that never reaches a moving log end counts as caught up as of its previous fetch if it has reached the end of that
  // time.
  if (fetch.offset >= log.end) {
    follower->last_caught_up = now;
  } else if (follower->leader_end != kNoOffset && fetch.offset >= follower->leader_end) {
    follower->last_caught_up = std::max(follower->last_caught_up.value_or(follower->last_fetch), follower->last_fetch);
  }
  follower->epoch = fetch.broker_epoch;
  follower->start = std::max(fetch.log_start, Offset(0));
  follower->end = fetch.offset;
  follower->last_fetch = now;
  follower->leader_end = log.end;
  return std::nullopt;
}

}  // namespace weir::replication
