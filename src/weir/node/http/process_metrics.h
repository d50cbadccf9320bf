// Process-level metrics for /metrics: CPU, memory, file descriptors and the event loop.
#pragma once

#include <string>

#include "weir/node/options.h"
#include "weir/runtime/shard_pool.h"

namespace weir::node {

void add_process_metrics(std::string& text, const ProcessStats& stats);
void add_shard_metrics(std::string& text, const runtime::ShardPool& shards);

}  // namespace weir::node
