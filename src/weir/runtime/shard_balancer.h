// Chooses the shard of each stream, file write and computation from the measured CPU load of the shards. No I/O.
//
// Work on another shard costs two messages, so it leaves the control shard only when that helps: large operations once the broker
// is busy, and small ones once the control shard is nearly saturated.
//
// Owner: RealShardPool.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "weir/base/time.h"
#include "weir/runtime/shard_pool.h"

namespace weir::runtime {

class ShardBalancer {
 public:
  // The interval between measurements, and between two decisions about one stream.
  static constexpr Duration kInterval = 50ms;
  // An operation of at least this size costs several times as much as its two messages.
  static constexpr size_t kLargeBytes = 32 << 10;
  // The load of the control shard from which small operations are spread too.
  static constexpr double kSaturatedLoad = 0.8;
  // Messages can make a small operation more than twice as costly, so spreading them is tried, after kTrial of saturation and for
  // kTrial. They return for kTrialPause once the total load is below this, or the throughput below what was possible before.
  static constexpr double kProfitableLoad = 1.6;
  static constexpr Duration kTrial = 200ms;
  static constexpr Duration kTrialPause = 10s;
  // With more shards than this, the control shard takes no work that another can do.
  static constexpr size_t kSharingShardsMax = 4;

  // `threshold` is the total load, in cores, from which large operations are spread. With 0, everything always is.
  ShardBalancer(size_t shards, double threshold);

  // Takes the CPU time that each shard has used in the last `elapsed`.
  void update(std::span<const Duration> cpu_times, Duration elapsed);
  // `traffic` was transferred in `elapsed`. The load of the stream is attributed to the returned shard at once.
  size_t place_stream(size_t current, const StreamTraffic& traffic, Duration elapsed);
  // Small work joins the `recent` shard unless that is far ahead of its share. It is about to be woken anyway, and the results
  // return together.
  size_t place_work(size_t bytes, size_t recent = kControlShard);
  // Whether the operations before the last update were so small that their messages should be batched. A large one must start at
  // once, so that it runs in parallel with the rest of the sender's turn.
  bool has_small_operations() const { return has_small_operations_; }

 private:
  struct ShardLoad {
    double load = 0;         // in cores
    double write_share = 1;  // relative to the other shards
    double writes = 0;       // the cost of its recent writes, divided by its share
  };

  void decide_small_operations(Duration elapsed);
  bool spreads(double bytes_per_operation) const;
  size_t first_worker() const { return shards_.size() > kSharingShardsMax ? 1 : 0; }
  size_t least(double ShardLoad::* measure) const;

  std::vector<ShardLoad> shards_;
  double threshold_;
  double total_load_ = 0;
  double cost_ = 0;        // reported since the last update, in bytes
  double operations_ = 0;  // reported since the last update
  double cost_rate_ = 0;   // per second, between the last two updates
  double throughput_ = 0;  // cost_rate_, smoothed like the loads
  bool has_small_operations_ = false;
  bool spreads_large_;
  bool spreads_small_;
  double unspread_throughput_max_ = 0;  // before spreads_small_ was set, extrapolated to a fully loaded control shard
  Duration saturated_for_{0};
  Duration small_kept_for_{0};  // the time left until spreads_small_ may change
  size_t dealt_ = 0;            // streams that a threshold of 0 has sent to the other shards in turn
};

}  // namespace weir::runtime
