// The shards of a simulated broker. They share the node's executor, and the seed decides how long each message takes and when
// each stream moves, so the shards interleave differently in every run. Messages to one shard keep their order.
//
// Owner: the code that starts the node. The pool outlives the node.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "weir/base/prng.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/shard_pool.h"

namespace weir::runtime {

class SimShardPool final : public ShardPool {
 public:
  SimShardPool(Executor& executor, size_t size, uint64_t seed);
  ~SimShardPool() override;

  // A pool of 2 to 4 shards for two starts in three, otherwise null.
  static std::unique_ptr<SimShardPool> by_seed(Environment& environment);

  size_t size() const override { return shards_.size(); }
  Shard& shard(size_t index) override;
  size_t place_stream(size_t current, StreamTraffic& traffic) override;
  size_t place_work(size_t /*bytes*/) override { return prng_.below(shards_.size()); }
  Duration cpu_time(size_t /*index*/) const override { return 0ns; }
  void stop() override;

  // The probability that a read reassigns its stream to a shard.
  void set_move_percent(unsigned percent) { move_percent_ = percent; }
  // How many messages have been posted to all shards.
  uint64_t messages() const { return messages_; }

 private:
  class Mailbox;

  Prng prng_;
  unsigned move_percent_ = 20;
  uint64_t messages_ = 0;
  std::vector<std::unique_ptr<Mailbox>> shards_;
};

}  // namespace weir::runtime
