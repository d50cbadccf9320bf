// What the leader of a partition knows of its followers, all of it from their fetches.
//
// Owner    the leader's side of a partition; made anew with every leader epoch, so that nothing is carried over.
// Shard    the partition's.
// Holds    - an end is one that the follower itself named, in this epoch, and up to which its log is the leader's
//          - no broker goes back to an older broker epoch
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/metadata/image.h"
#include "weir/storage/log.h"

namespace weir::replication {

inline bool contains_broker(const std::vector<BrokerId>& brokers, BrokerId broker) {
  return std::ranges::find(brokers, broker) != brokers.end();
}

// The brokers that an in-sync set may take in: registered, neither fenced nor shutting down, each with its broker epoch.
class EligibleBrokers {
 public:
  EligibleBrokers() = default;
  EligibleBrokers(const metadata::MetadataImage& image, const std::vector<BrokerId>& replicas);

  void add(BrokerId broker, BrokerEpoch epoch) { brokers_.push_back({broker, epoch}); }
  bool contains(BrokerId broker, BrokerEpoch epoch) const;

 private:
  struct Broker {
    BrokerId id;
    BrokerEpoch epoch;
  };
  std::vector<Broker> brokers_;
};

// The leader's log when a follower asks.
struct LeaderLog {
  Offset start;
  Offset end;
};

// What the follower's Fetch says of itself.
struct FollowerFetch {
  BrokerId broker;
  BrokerEpoch broker_epoch;
  Offset offset;                                    // where its log ends
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;  // of the last record before it; none: an empty log
};

struct Follower {
  BrokerId id;
  BrokerEpoch epoch = kNoBrokerEpoch;  // of its last fetch
  Offset end = kNoOffset;              // kNoOffset before its first fetch
  std::optional<MonoTime> caught_up;   // when it last had all that the leader had
  MonoTime last_fetch;
  Offset leader_end = kNoOffset;  // at its last fetch

  // Whether it has everything, or had within `lag_max` (replica.lag.time.max.ms).
  bool is_caught_up(Offset log_end, MonoTime now, Duration lag_max) const;
};

class Followers {
 public:
  // Those in the in-sync set begin as caught up: a new leader gives them time for their first fetch.
  Followers(const metadata::Partition& state, BrokerId leader, MonoTime now);

  // The replicas changed in the same leader epoch. Who stays keeps what is known of it.
  void apply(const metadata::Partition& state);

  // A fetch in this leader epoch. `known` is Log::end_offset_for_epoch(fetch.last_fetched_epoch).
  // Returns where the two logs diverge, to be told to the follower: then the fetch counts for nothing. nullopt: they agree, and
  // the follower's end is noted. Errors, which note nothing either: kUnknownTopicOrPartition (no replica of this partition),
  // kNotLeaderOrFollower (sent before that broker's last start), kOffsetOutOfRange.
  Result<std::optional<storage::EpochEnd>> fetched(const FollowerFetch& fetch, const storage::EpochEnd& known, LeaderLog log,
                                                   MonoTime now);

  // More was written behind `end`: who had all until then was caught up until now. A follower that waits for records says nothing
  // meanwhile.
  void on_log_growth(Offset end, MonoTime now);

  const std::vector<Follower>& all() const { return followers_; }
  // nullptr when it is none.
  const Follower* find(BrokerId broker) const;

 private:
  BrokerId leader_;
  std::vector<Follower> followers_;  // in replica order
};

}  // namespace weir::replication
