// The shards of a broker process: threads with an event loop each, balanced by their CPU time.
//
// Owner: RealProcess.
//
// Shard: all calls run on the control shard, which must be the thread that created the pool.
//
// Invariants: a shard's thread starts with its first work, so a broker under light load runs on one thread.
#pragma once

#include <memory>
#include <vector>

#include "weir/base/log.h"
#include "weir/runtime/shard_balancer.h"
#include "weir/runtime/shard_pool.h"

namespace weir::runtime {

class RealShardPool final : public ShardPool {
 public:
  // `size` includes `control`, which outlives the pool. See ShardBalancer for `threshold`.
  RealShardPool(Shard& control, size_t size, double threshold, Logger log);
  ~RealShardPool() override;

  size_t size() const override { return workers_.size() + 1; }
  Shard& shard(size_t index) override;
  size_t place_stream(size_t current, StreamTraffic& traffic) override;
  size_t place_work(size_t bytes) override;
  Duration cpu_time(size_t index) const override;
  void stop() override;

 private:
  class Worker;

  void measure(MonoTime now);

  Shard& control_;
  std::vector<std::unique_ptr<Worker>> workers_;
  ShardBalancer balancer_;
  MonoTime measured_at_;
  std::vector<Duration> cpu_times_;  // at that time
  size_t recent_ = kControlShard;    // the worker that was used last
  bool is_stopped_ = false;
};

}  // namespace weir::runtime
