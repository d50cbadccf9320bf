// Runs a computation of the control shard on whichever shard the pool chooses.
//
//   const bool is_valid = co_await run_on_shard(pool, bytes.size(), [&] { return verify(bytes); });
//
// Until it resolves, the control shard must leave alone whatever the computation touches.
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>

#include "weir/runtime/shard_pool.h"

namespace weir::runtime {

// Less work than this costs no more than the two messages that would move it.
inline constexpr size_t kShardWorkCostMin = 8 << 10;

// `cost` is as for ShardPool::place_work(). Without a pool, `work` runs at once.
template <typename Work>
Task<std::invoke_result_t<Work&>> run_on_shard(ShardPool* pool, size_t cost, Work work) {
  const size_t shard = pool == nullptr || cost < kShardWorkCostMin ? kControlShard : pool->place_work(cost);
  if (shard == kControlShard) co_return work();
  co_return co_await call(pool->shard(kControlShard), pool->shard(shard), std::move(work));
}

}  // namespace weir::runtime
