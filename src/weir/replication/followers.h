// The leader's view of the progress of its followers, derived from their fetch requests.
//
// Owner: LeaderState, so no state carries over to the next leader epoch.
//
// Shard: the shard that owns the partition.
//
// Invariants:
// - A follower's end offset was sent by that follower in this epoch, and its log matches the leader's up to that offset.
// - The broker epoch of a follower never decreases.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/metadata/image.h"
#include "weir/storage/log.h"

namespace weir::replication {

// The brokers that may join an ISR, with their broker epochs: registered, not fenced and not shutting down.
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

// The offsets of the leader's log at the time of a fetch.
struct LeaderLog {
  Offset start;
  Offset end;
};

// The follower's state, as sent in its Fetch request.
struct FollowerFetch {
  BrokerId broker;
  BrokerEpoch broker_epoch;
  Offset offset;                                    // the follower's log end offset
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;  // the epoch of its last record; kNoLeaderEpoch for an empty log
  Offset log_start{0};                              // the follower's log start offset
};

struct Follower {
  BrokerId id;
  BrokerEpoch epoch = kNoBrokerEpoch;      // the broker epoch in its last fetch
  Offset end = kNoOffset;                  // kNoOffset before its first fetch
  std::optional<MonoTime> last_caught_up;  // when the follower last had all of the leader's records
  MonoTime last_fetch;
  Offset leader_end = kNoOffset;  // the leader's log end offset at its last fetch
  Offset start = kNoOffset;       // its log start offset; kNoOffset before its first fetch

  // Whether the follower has all records, or had them within `lag_max` (replica.lag.time.max.ms).
  bool is_caught_up(Offset log_end, MonoTime now, Duration lag_max) const;
};

class Followers {
 public:
  // ISR members start as caught up, which gives them time for their first fetch.
  Followers(const metadata::Partition& state, BrokerId leader, MonoTime now);

  // Applies a change of the replica set within the leader epoch. Remaining followers keep their state.
  void apply(const metadata::Partition& state);

  // Handles a fetch in this leader epoch. `epoch_end` is Log::end_offset_for_epoch(fetch.last_fetched_epoch). If the logs
  // diverge, returns the diverging epoch for the response and ignores the fetch. Otherwise records the follower's end offset and
  // returns nullopt.
  //
  // Errors, which change nothing: kUnknownTopicOrPartition (the broker is not a replica), kNotLeaderOrFollower (stale broker
  // epoch), kOffsetOutOfRange.
  Result<std::optional<storage::EpochEnd>> on_fetch(const FollowerFetch& fetch, const storage::EpochEnd& epoch_end, LeaderLog log,
                                                    MonoTime now);

  // Call when the log grows beyond `end`. Followers at `end` were caught up until now, although they send nothing during a long
  // poll.
  void on_log_growth(Offset end, MonoTime now);

  const std::vector<Follower>& all() const { return followers_; }
  // Returns null if the broker is not a follower.
  const Follower* find(BrokerId broker) const;

 private:
  BrokerId leader_;
  std::vector<Follower> followers_;  // in replica order
};

}  // namespace weir::replication
