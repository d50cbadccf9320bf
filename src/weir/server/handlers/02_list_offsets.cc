// ListOffsets 1-11: offsets by timestamp or by a special mark.
//   -1 latest: the end a reader of that isolation sees. -2 earliest. -3 (7+) the record with the largest timestamp. -4 (8+)
//   earliest on local disk. -5 (9+) latest tiered and -6 (11+) earliest pending upload: without tiered records, offset
//   -1. A mark that the version lacks, or that is none: UNSUPPORTED_VERSION for the partition. By time: the first record at or
//   after it with its own timestamp; none: offset -1, timestamp -1, no error. A partition named twice: one INVALID_REQUEST.
//   A leader that has just begun answers -1, and times beyond what it knows to be committed, with OFFSET_NOT_AVAILABLE. Any replica ID
//   but -1 sees the whole log, including uncommitted records. Followers respond only to the debug replica ID -2.
//   While a partition has no leader, -1 comes with the epoch of the replica's last record, by which weir cluster elect compares logs.
#include <map>

#include "weir/metadata/topic_config.h"
#include "weir/protocol/list_offsets.h"
#include "weir/runtime/task_group.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;
using replication::Isolation;

constexpr int16_t kFirstOffsetsWithEpoch = 4;
constexpr int16_t kFirstOffsetsNotAvailable = 5;
constexpr int16_t kInNoVersion = INT16_MAX;

constexpr BrokerId kConsumerReplicaId{-1};
constexpr BrokerId kDebugReplicaId{-2};

constexpr int64_t kLatest = -1;
constexpr int64_t kEarliest = -2;
constexpr int64_t kMaxTimestamp = -3;
constexpr int64_t kEarliestLocal = -4;
constexpr int64_t kLatestTiered = -5;
constexpr int64_t kEarliestPendingUpload = -6;

int16_t first_version_of(int64_t mark) {
  switch (mark) {
    case kMaxTimestamp: return 7;
    case kEarliestLocal: return 8;
    case kLatestTiered: return 9;
    case kEarliestPendingUpload: return 11;
    default: return mark < kEarliestPendingUpload ? kInNoVersion : int16_t{1};
  }
}

storage::TimestampOffset at(const replication::Partition& partition, Offset offset) {
  return {.timestamp = kNoTimestamp, .offset = offset, .leader_epoch = partition.log().epoch_at(offset)};
}

// Whose offsets are looked up.
struct OffsetReader {
  Isolation isolation;
  bool is_replica;
  bool may_read_follower;
  Deadline deadline;  // for tiered storage, and for the record with the largest timestamp, which may wait for space

  Offset end(const replication::Partition& partition) const {
    return is_replica ? partition.log().written_end() : partition.readable_end(isolation);
  }
};

Result<void> check_offsets_role(const replication::Partition& partition, LeaderEpoch expected, OffsetReader reader) {
  Result<void> leads = partition.check_leader(expected);
  if (leads || !reader.may_read_follower || leads.error().code() != ErrorCode::kNotLeaderOrFollower) return leads;
  if (partition.is_retired() || partition.is_truncating()) return leads;
  return {};
}

Task<Result<storage::TimestampOffset>> find(HandlerContext& context, replication::PartitionRef partition, int64_t timestamp, OffsetReader reader) {
  codec::Codecs& codecs = context.services().codecs;
  std::optional<storage::TimestampOffset> found;
  switch (timestamp) {
    case kLatest: {
      if (!reader.is_replica) WEIR_CO_CHECK(partition->check_high_watermark_known());
      storage::TimestampOffset latest = at(*partition, reader.end(*partition));
      latest.leader_epoch = partition->is_leader() ? partition->log().latest_epoch() : partition->leader_epoch();
      if (partition->leader() == kNoBroker) {
        latest.leader_epoch = latest.offset > partition->log_start_offset() ? partition->log().epoch_at(latest.offset.prev()) : kNoLeaderEpoch;
      }
      co_return latest;
    }
    case kEarliest: co_return at(*partition, partition->log_start_offset());
    case kEarliestLocal: co_return at(*partition, partition->log().local_start_offset());
    case kLatestTiered:
    case kEarliestPendingUpload: {
      const std::shared_ptr<replication::RemoteLog> remote = partition->remote();
      if (remote == nullptr) co_return storage::TimestampOffset();
      WEIR_CO_TRY(const replication::RemoteExtent extent, co_await remote->extent(reader.deadline));
      if (extent.end == kNoOffset) co_return storage::TimestampOffset();
      co_return at(*partition, timestamp == kLatestTiered ? extent.end.prev() : std::max(extent.end, partition->log_start_offset()));
    }
    case kMaxTimestamp: {
      WEIR_CO_TRY(found, co_await partition->max_timestamp(codecs, reader.deadline));
      // What a reader of that isolation cannot see is not there, as in Kafka.
      if (found && found->offset >= reader.end(*partition)) found.reset();
      break;
    }
    default: {
      WEIR_CO_TRY(found, co_await partition->offset_for_timestamp(timestamp, reader.end(*partition), codecs, reader.deadline));
      break;
    }
  }
  // It may be among the records that are not known to be committed yet.
  if (!found && !reader.is_replica) WEIR_CO_CHECK(partition->check_high_watermark_known());
  co_return found.value_or(storage::TimestampOffset());
}

Task<Result<storage::TimestampOffset>> look_up(HandlerContext& context, const std::string& topic,
                                               const ListOffsetsRequest::ListOffsetsPartition& wanted, OffsetReader reader) {
  if (context.version() < first_version_of(wanted.timestamp)) co_return fail(ErrorCode::kUnsupportedVersion);
  WEIR_CO_TRY(const replication::PartitionRef partition, context.partition(topic, wanted.partition_index));
  WEIR_CO_CHECK(check_offsets_role(*partition, wanted.current_leader_epoch, reader));
  co_return co_await find(context, partition, wanted.timestamp, reader);
}

Task<void> answer_offset(HandlerContext* context, const std::string* topic, ListOffsetsRequest::ListOffsetsPartition wanted,
                         OffsetReader reader, ListOffsetsResponse::ListOffsetsPartitionResponse* answer) {
  const Result<storage::TimestampOffset> found = co_await look_up(*context, *topic, wanted, reader);
  if (!found) {
    const ErrorCode code = found.error().code();
    const bool is_unknown_code = code == ErrorCode::kOffsetNotAvailable && context->version() < kFirstOffsetsNotAvailable;
    answer->error_code = is_unknown_code ? ErrorCode::kLeaderNotAvailable : code == ErrorCode::kDeadlineExceeded ? ErrorCode::kRequestTimedOut : code;
    co_return;
  }
  answer->timestamp = found->timestamp;
  answer->offset = found->offset;
  if (context->version() >= kFirstOffsetsWithEpoch) answer->leader_epoch = found->leader_epoch;
}

// How often each partition is named.
std::map<std::pair<std::string_view, PartitionIndex>, size_t> count_names(const ListOffsetsRequest& request) {
  std::map<std::pair<std::string_view, PartitionIndex>, size_t> times;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) ++times[{topic.name, partition.partition_index}];
  }
  return times;
}

}  // namespace

Task<ListOffsetsResponse> list_offsets(HandlerContext& context, const ListOffsetsRequest& request) {
  ListOffsetsResponse response;
  const int64_t timeout_ms = request.timeout_ms > 0 ? request.timeout_ms
                                                    : metadata::effective_broker_number(context.config(), "remote.list.offsets.request.timeout.ms");
  const OffsetReader reader{request.isolation_level == 1 ? Isolation::kReadCommitted : Isolation::kReadUncommitted,
                            request.replica_id != kConsumerReplicaId, request.replica_id == kDebugReplicaId, context.deadline_in(timeout_ms)};
  runtime::TaskGroup remote_lookups(context.executor());
  response.topics.reserve(request.topics.size());
  auto unanswered = count_names(request);
  for (const auto& topic : request.topics) {
    auto& answered = response.topics.emplace_back();
    answered.name = topic.name;
    answered.partitions.reserve(topic.partitions.size());  // the lookups point to the elements
    for (const auto& wanted : topic.partitions) {
      const size_t times = std::exchange(unanswered.at({topic.name, wanted.partition_index}), 0);
      if (times == 0) continue;
      auto& answer = answered.partitions.emplace_back();
      answer.partition_index = wanted.partition_index;
      const replication::PartitionRef partition = context.services().partitions.find(std::string_view(topic.name), wanted.partition_index);
      if (times > 1) {
        answer.error_code = ErrorCode::kInvalidRequest;
      } else if (partition && partition->remote() != nullptr) {
        remote_lookups.spawn(&answer_offset, &context, &topic.name, wanted, reader, &answer);
      } else {
        co_await answer_offset(&context, &topic.name, wanted, reader, &answer);
      }
    }
  }
  (void)co_await remote_lookups.join();
  co_return response;
}

}  // namespace weir::server
