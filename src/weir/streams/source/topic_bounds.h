// Reads from the brokers what is needed to find a gap (topic_gap.h), and to continue after it.
#pragma once

#include <optional>
#include <string>

#include "weir/client/cluster.h"
#include "weir/streams/resume_request.h"
#include "weir/streams/source/topic_gap.h"

namespace weir::streams {

// Reads the ends of the partitions of `positions` that exist; their starts stay zero. Uses cached metadata. It takes one request
// per leader, and a second one if a leader epoch has changed.
runtime::Task<Result<TopicBounds>> read_topic_ends(client::Cluster* cluster, std::string topic, LogPositions positions,
                                                   client::Patience patience);

struct InputGap {
  TopicBounds topic;  // with all partitions
  TopicGap gap;
  bool is_unreadable = false;  // `gap.next` has the positions at which the brokers report a storage error
};
// Returns nullopt if a reader can continue at `positions`, or if the topic does not exist.
runtime::Task<Result<std::optional<InputGap>>> find_input_gap(client::Cluster* cluster, std::string topic, Uuid id,
                                                              LogPositions positions, client::Patience patience);

// For a topic without another gap: the partitions whose next record cannot be read, for example because its object in tiered
// storage is lost. If `from` has offsets, only their partitions are examined.
runtime::Task<Result<std::optional<InputGap>>> find_unreadable_gap(client::Cluster* cluster, std::string topic,
                                                                   LogPositions positions, ResumePosition from,
                                                                   client::Patience patience);
// Names the records that a reader skips by continuing at `next`.
std::string describe_unreadable_gap(const InputGap& input, const LogPositions& next);

// The positions that `from` selects in the partitions of the gap. Errors: kInvalidArgument if its offsets do not fit them.
runtime::Task<Result<LogPositions>> resolve_resume_position(client::Cluster* cluster, const InputGap* input, ResumePosition from,
                                                            client::Patience patience);

// The offset of the first record at or after `since_ms` in each partition. It is the last stable offset if there is no such
// record, or no `since_ms`.
runtime::Task<Result<LogPositions>> positions_at_time(client::Cluster* cluster, std::string topic,
                                                      std::optional<int64_t> since_ms, client::Patience patience);

}  // namespace weir::streams
