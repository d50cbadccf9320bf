#include "weir/runtime/shard_balancer.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::runtime {
namespace {

// Costs are estimated in bytes copied. They only apportion the measured load, so their ratios need not be exact.
constexpr double kOperationCost = 16 << 10;
constexpr double kEncryptedByteCost = 3;
// A stream moves if the difference of the loads exceeds its own by this factor. With 1, it would only swap them.
constexpr double kMoveMargin = 1.25;
// Work returns to the control shard when the total load falls below this share of the threshold.
constexpr double kReturnShare = 0.75;
constexpr double kWriteShareMin = 0.02;
constexpr double kWriteShareStepMax = 1.5;
// How far small work may take a shard beyond its share.
constexpr double kJoinedLeadMax = 128 * kOperationCost;
constexpr double kLoadMin = 1e-3;

double in_seconds(Duration duration) { return std::max(1e-9, static_cast<double>(duration.count()) * 1e-9); }

}  // namespace

ShardBalancer::ShardBalancer(size_t shards, double threshold)
    : shards_(shards), threshold_(threshold), spreads_large_(threshold == 0), spreads_small_(threshold == 0) {
  WEIR_ASSERT(shards > 1 && threshold >= 0, shards);
}

void ShardBalancer::update(std::span<const Duration> cpu_times, Duration elapsed) {
  WEIR_ASSERT(cpu_times.size() == shards_.size(), cpu_times.size(), shards_.size());
  // The previous loads count half, unless they are old.
  const double history = elapsed < 4 * kInterval ? 0.5 : 0;
  total_load_ = 0;
  for (size_t i = 0; i < shards_.size(); ++i) {
    shards_[i].load = history * shards_[i].load + (1 - history) * in_seconds(cpu_times[i]) / in_seconds(elapsed);
    total_load_ += shards_[i].load;
  }
  has_small_operations_ = cost_ < 2 * kOperationCost * std::exchange(operations_, 0);
  cost_rate_ = std::exchange(cost_, 0) / in_seconds(elapsed);
  throughput_ = history * throughput_ + (1 - history) * cost_rate_;
  spreads_large_ = total_load_ >= (spreads_large_ ? kReturnShare * threshold_ : threshold_);
  if (threshold_ > 0) decide_small_operations(elapsed);

  // Writes are small units of work, so they level out what the streams leave uneven.
  const double mean = std::max(kLoadMin, total_load_ / static_cast<double>(shards_.size()));
  double largest = 0;
  for (ShardLoad& shard : shards_) {
    const double step = std::clamp(mean / std::max(kLoadMin, shard.load), 1 / kWriteShareStepMax, kWriteShareStepMax);
    shard.write_share = spreads_large_ ? shard.write_share * step : 1;
    shard.writes = 0;
    largest = std::max(largest, shard.write_share);
  }
  for (ShardLoad& shard : shards_) shard.write_share = std::max(kWriteShareMin, shard.write_share / largest);
}

void ShardBalancer::decide_small_operations(Duration elapsed) {
  small_kept_for_ -= std::min(small_kept_for_, elapsed);
  const double control_load = shards_[kControlShard].load;
  saturated_for_ = control_load >= kSaturatedLoad ? saturated_for_ + elapsed : 0ns;
  if (small_kept_for_ > 0ns) return;
  if (!spreads_small_ && saturated_for_ >= kTrial) {
    spreads_small_ = true;
    small_kept_for_ = kTrial;
    unspread_throughput_max_ = throughput_ / control_load;
  } else if (spreads_small_ && (total_load_ < kProfitableLoad || throughput_ < unspread_throughput_max_)) {
    spreads_small_ = false;
    small_kept_for_ = kTrialPause;
  }
}

bool ShardBalancer::spreads(double bytes_per_operation) const {
  return spreads_small_ || (spreads_large_ && bytes_per_operation >= kLargeBytes);
}

size_t ShardBalancer::least(double ShardLoad::* measure) const {
  const auto workers = std::span(shards_).subspan(first_worker());
  return first_worker() + static_cast<size_t>(std::ranges::min_element(workers, {}, measure) - workers.begin());
}

size_t ShardBalancer::place_stream(size_t current, const StreamTraffic& traffic, Duration elapsed) {
  WEIR_ASSERT(current < shards_.size(), current, shards_.size());
  const double bytes = static_cast<double>(traffic.bytes) * (traffic.is_encrypted ? kEncryptedByteCost : 1);
  const auto operations = static_cast<double>(std::max<uint64_t>(1, traffic.operations));
  const double cost = bytes + operations * kOperationCost;
  cost_ += cost;
  operations_ += operations;
  const double rate = cost / in_seconds(elapsed);
  const double load = total_load_ * rate / std::max(cost_rate_, rate);

  size_t chosen = least(&ShardLoad::load);
  // A stream that has left the control shard returns only at half the size, so that it does not move back and forth.
  if (!spreads(bytes / operations * (current == kControlShard ? 1 : 2))) {
    chosen = kControlShard;
  } else if (threshold_ == 0 && current == kControlShard) {
    chosen = 1 + dealt_++ % (shards_.size() - 1);
  } else if (current >= first_worker() && shards_[current].load - shards_[chosen].load <= kMoveMargin * load) {
    chosen = current;
  }
  const double moved = std::min(load, shards_[current].load);
  shards_[current].load -= moved;
  shards_[chosen].load += moved;
  return chosen;
}

size_t ShardBalancer::place_work(size_t bytes, size_t recent) {
  const double cost = static_cast<double>(bytes) + kOperationCost;
  cost_ += cost;
  ++operations_;
  if (!spreads(static_cast<double>(bytes))) return kControlShard;
  size_t chosen = least(&ShardLoad::writes);
  const bool may_join = has_small_operations_ && recent != kControlShard;
  if (may_join && shards_[recent].writes - shards_[chosen].writes < kJoinedLeadMax) chosen = recent;
  shards_[chosen].writes += cost / shards_[chosen].write_share;
  return chosen;
}

}  // namespace weir::runtime
