// DeleteRecords 0-2: moves the start of partitions forward, dropping what lies before.
//   Offset -1 means the high watermark; beyond it, or below -1: OFFSET_OUT_OF_RANGE. An offset before the start changes nothing
//   and is answered with the start. A topic whose cleanup.policy has no "delete": POLICY_VIOLATION. Internal topics:
//   INVALID_TOPIC_EXCEPTION. Partitions fail one by one. A partition named twice is done once, with its last offset.
//   While others have the files of a log, timeout_ms is how long it is waited for: then REQUEST_TIMED_OUT, and nothing changed.
//   The response is sent when the new log start offset is durable here and on the live followers (IsrState::low_watermark), and
//   reports the lowest of theirs. If timeout_ms passes first, the error is REQUEST_TIMED_OUT and the deletion continues. The
//   files are removed in the background.
#include <map>
#include <string>
#include <vector>

#include "weir/base/internal_topics.h"
#include "weir/protocol/delete_records.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/stale_leader.h"

namespace weir::server {
namespace {

using replication::PartitionRef;

constexpr int64_t kNoLowWatermark = -1;

// A deletion that the leader has applied. It holds no PartitionRef, which would delay the removal of the partition while the
// request waits for another one.
struct LocalDeletion {
  replication::PartitionId partition;
  LeaderEpoch epoch;
  Offset target;
};

Task<Result<LocalDeletion>> delete_before(HandlerContext& context, std::string topic, PartitionIndex index, Offset target,
                                          Deadline deadline) {
  WEIR_CO_TRY(const PartitionRef partition, context.partition(topic, index));
  if (is_internal_topic(topic)) co_return fail(ErrorCode::kInvalidTopicException);
  if (target > partition->high_watermark() && may_be_replaced(context, *partition)) co_return fail(ErrorCode::kNotLeaderOrFollower);
  const LocalDeletion deletion{partition->id(), partition->leader_epoch(), target == kNoOffset ? partition->high_watermark() : target};
  WEIR_CO_CHECK(co_await partition->delete_records(deletion.target, deadline));
  co_return deletion;
}

Task<Result<Offset>> wait_for_followers(HandlerContext& context, LocalDeletion deletion, Deadline deadline) {
  const Result<PartitionRef> partition = context.partition(deletion.partition.topic_id, deletion.partition.index);
  if (!partition) {
    const ErrorCode code = partition.error().code();
    co_return fail(code == ErrorCode::kUnknownTopicId ? ErrorCode::kUnknownTopicOrPartition : code);
  }
  co_return co_await (*partition)->wait_low_watermark(deletion.target, deletion.epoch, deadline, context.request().stop);
}

}  // namespace

Task<protocol::DeleteRecordsResponse> delete_records(HandlerContext& context, const protocol::DeleteRecordsRequest& request) {
  std::map<std::string, std::map<PartitionIndex, Offset>> targets;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) targets[topic.name][partition.partition_index] = partition.offset;
  }
  const Deadline deadline = context.deadline_in(request.timeout_ms);
  std::vector<Result<LocalDeletion>> deletions;  // in the order of `targets`
  for (const auto& [name, partitions] : targets) {
    for (const auto& [index, target] : partitions) {
      Result<LocalDeletion> deletion = co_await delete_before(context, name, index, target, deadline);
      deletions.push_back(std::move(deletion));
    }
  }
  const Result<void> saved = co_await context.services().logs.save_start_offsets();
  protocol::DeleteRecordsResponse response;
  size_t next = 0;
  for (const auto& [name, partitions] : targets) {
    auto& answered = response.topics.emplace_back();
    answered.name = name;
    for (const auto& [index, target] : partitions) {
      const Result<LocalDeletion>& deletion = deletions[next++];
      Result<Offset> start = fail(deletion ? ErrorCode::kKafkaStorageError : deletion.error().code());
      if (deletion && saved) start = co_await wait_for_followers(context, *deletion, deadline);
      answered.partitions.push_back({.partition_index = index,
                                     .low_watermark = start ? start->value() : kNoLowWatermark,
                                     .error_code = start ? ErrorCode::kNone : start.error().code()});
    }
  }
  co_return response;
}

}  // namespace weir::server
