// Finds the offsets between which a replay would read a topic.
//
// Shard: runs on the engine's shard.
#pragma once

#include <memory>
#include <string>

#include "weir/client/cluster.h"
#include "weir/streams/source/topic_progress.h"

namespace weir::streams {
class ViewSnapshot;
}

namespace weir::engine {

struct StableRange {
  // Whether the topic has only grown since `earlier`.
  bool continues(const StableRange& earlier) const;

  client::TopicPtr topic;      // null if nothing is known
  streams::EndOffsets starts;  // the log start offsets
  streams::EndOffsets ends;    // the last stable offsets
};

// The rows of a keyed table after all records below `ends`.
struct TableState {
  client::TopicPtr topic;
  streams::EndOffsets ends;
  std::shared_ptr<const streams::ViewSnapshot> rows = {};  // null if the topic must be replayed
  uint64_t bad_records = 0;                                // as in JobStatus
};

// As long as the partitions and leaders of `earlier` are current, this takes one request for each leader.
runtime::Task<Result<StableRange>> read_stable_range(client::Cluster* cluster, rpc::Lane lane, std::string topic,
                                                     StableRange earlier, runtime::StopToken stop);

}  // namespace weir::engine
