// Verifies that the topic of a source still has every record that a replay with AS OF needs.
//
// The timestamps of deleted records are unknown, so any deleted record counts as needed. The exception is a compacted topic that
// is read by key and has no record after the replayed time: compaction has then kept the latest record of each key.
//
// Shard: runs on the engine's shard.
//
// Errors: 55000 if records are gone. Also propagates errors from the client.
#pragma once

#include "weir/client/cluster.h"
#include "weir/streams/plan.h"

namespace weir::engine {

// Detects retention and DeleteRecords by the start offsets of the partitions.
runtime::Task<Result<void>> check_log_starts(client::Cluster* cluster, const streams::SourceDefinition* source,
                                             client::Patience patience);
// Detects compaction by reading the topic. Call it after the replay, so that it also covers a compaction during the replay.
// The deadline of `patience` applies only until the reading starts.
runtime::Task<Result<void>> check_not_compacted(client::Cluster* cluster, const streams::SourceDefinition* source,
                                                columnar::TimestampUs as_of_us, client::Patience patience);

struct CompactedRecords {
  int64_t count = 0;
  bool is_complete = false;
};
// Counts the records that compaction has removed. It stops above `count_max`, and at the deadline of `patience`.
runtime::Task<Result<CompactedRecords>> count_compacted_records(client::Cluster* cluster, std::string topic, int64_t count_max,
                                                                client::Patience patience);

}  // namespace weir::engine
