// Notices that a sink's topic has lost acknowledged records, because a log was truncated or the topic was recreated.
//
// The monitor stores the offset after the acknowledged records of each partition, with the leader epoch at that time. It verifies
// that position before it replaces it, and periodically. A leader epoch reveals a truncation even if the log has grown since.
//
// Owner: a sink writer, which makes one call at a time.
//
// Shard: runs on the job's shard.
//
// Errors: kOffsetOutOfRange for a loss, until a ResumeRequest accepts it.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "weir/client/cluster.h"
#include "weir/streams/sink/topic_sink.h"
#include "weir/streams/source/topic_gap.h"

namespace weir::streams {

class OutputMonitor {
 public:
  static constexpr Duration kCheckInterval = 5s;

  // The arguments outlive this object.
  OutputMonitor(client::Cluster& cluster, TopicSink& sink) : cluster_(cluster), sink_(sink), notes_(sink.output_notes()) {}

  // Looks up the topic, and applies the sink's ResumeRequest. Call it before writing, and again after any error. `known` is the
  // ID of the topic that the outbox writes to. The result has another ID only if the user has accepted that.
  runtime::Task<Result<client::TopicPtr>> open(std::optional<Uuid> known, client::Patience patience);
  // Call it when brokers have acknowledged records before these offsets. If they cannot be checked now, they are checked later.
  runtime::Task<Result<void>> on_acknowledged(std::map<PartitionIndex, Offset> ends, runtime::StopToken stop);
  // Checks all partitions if that is due, and otherwise waits until it is, or for `wakeups`. Errors: also kCancelled, and
  // kUnknownTopicOrPartition if the topic was deleted.
  runtime::Task<Result<void>> wait(runtime::WaitQueue* wakeups, runtime::StopToken stop);

 private:
  // Returns the loss, if there is one; otherwise stores the positions of `unchecked_`.
  runtime::Task<Result<std::optional<TopicGap>>> find_loss(bool checks_all, client::Patience patience);
  runtime::Task<Result<void>> check(bool checks_all, runtime::StopToken stop);
  runtime::Task<Result<void>> accept_loss(client::TopicPtr topic, std::string description, client::Patience patience);
  MonoTime now() const { return cluster_.environment().executor.now(); }

  client::Cluster& cluster_;
  TopicSink& sink_;
  OutputNotes notes_;
  Uuid topic_id_;
  std::map<PartitionIndex, Offset> unchecked_;  // acknowledged, but not stored yet
  MonoTime check_due_;
  bool has_unstored_loss_ = false;  // it may have been an outdated response, so it is checked again
};

}  // namespace weir::streams
