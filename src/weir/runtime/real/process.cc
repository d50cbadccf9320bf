#include "weir/runtime/real/process.h"

#include <pthread.h>

#include <thread>

#include "weir/runtime/real/shard_pool.h"

namespace weir::runtime {

RealShard::RealShard(ShardId id, RealOffload& offload, Logger log, SocketOptions sockets)
    : id_(id),
      name_(fmt::format("shard.{}", id.value())),
      loop_(log.named(name_)),
      network_(loop_, sockets),
      disk_(loop_, offload),
      environment_{loop_, clock_, random_, network_, disk_, offload, log},
      calls_(loop_) {}

RealShard::~RealShard() = default;

RealProcess::RealProcess(RealProcessOptions options)
    : own_sink_(options.log_sink == nullptr ? std::make_unique<RealLogSink>(options.log_format) : nullptr),
      log_(options.log_sink != nullptr ? *options.log_sink : *own_sink_, "node", options.log_level),
      offload_(std::make_unique<RealOffload>(options.offload_threads)) {
  WEIR_ASSERT(options.shards > 0);
  if (options.holds_signals) block_signals();
  for (size_t i = 0; i < options.shards; ++i) {
    shards_.push_back(std::make_unique<RealShard>(ShardId(static_cast<int32_t>(i)), *offload_, log_, options.sockets));
  }
}

RealProcess::~RealProcess() = default;

ShardPool& RealProcess::make_shard_pool(size_t size, double threshold) {
  WEIR_ASSERT(shard_pool_ == nullptr && shards_.size() == 1, shards_.size());
  shard_pool_ = std::make_unique<RealShardPool>(shard(0), size, threshold, log_);
  shard(0).disk().use_shards(*shard_pool_);
  return *shard_pool_;
}

void RealProcess::run_loops() {
  std::vector<std::thread> threads;
  for (size_t i = 1; i < shards_.size(); ++i) {
    threads.emplace_back([this, i] {
      pthread_setname_np(pthread_self(), shard(i).name().c_str());
      loop(i).run();
    });
  }
  loop().run();
  if (shard_pool_ != nullptr) shard_pool_->stop();
  for (size_t i = 1; i < shards_.size(); ++i) loop(i).stop();
  for (std::thread& thread : threads) thread.join();
}

}  // namespace weir::runtime
