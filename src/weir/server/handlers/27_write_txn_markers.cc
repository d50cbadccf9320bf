// WriteTxnMarkers 1-2: ends a transaction in partitions that this broker leads. It is sent by the transaction coordinator, or by
// an administrator for a hanging transaction.
// - The response is sent when the markers are committed; for __consumer_offsets, when the affected offsets are visible.
// - Version 2 carries the transaction version. From transaction version 2, a marker's epoch is above that of its data, so a late
//   marker fails with INVALID_PRODUCER_EPOCH instead of ending the next transaction.
// - TRANSACTION_COORDINATOR_FENCED for a coordinator epoch older than the last one written. Errors are per partition.
#include <vector>

#include "weir/base/internal_topics.h"
#include "weir/coordinator/group_coordinator.h"
#include "weir/protocol/write_txn_markers.h"
#include "weir/record/control.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

constexpr int64_t kMarkersTimeoutMs = 30'000;

// An appended marker that is not yet committed, and the error code to set for it.
struct WrittenMarker {
  ProducerId producer_id;
  ErrorCode* code;
  replication::PartitionId partition;  // awaited unless `offsets` is set
  std::shared_ptr<coordinator::WriteOutcome> offsets;
  Offset at = kNoOffset;
  LeaderEpoch epoch = kNoLeaderEpoch;
};

// Transaction coordinators expect the errors of a partition leader, not those of a group coordinator.
ErrorCode to_leader_error(ErrorCode code) {
  switch (code) {
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kCoordinatorLoadInProgress:
    case ErrorCode::kCoordinatorNotAvailable: return ErrorCode::kNotLeaderOrFollower;
    default: return code;
  }
}

record::MarkerBatch batch_of(const WriteTxnMarkersRequest::WritableTxnMarker& marker, TimestampMs now) {
  return {.type = marker.transaction_result ? record::ControlType::kCommit : record::ControlType::kAbort,
          .producer_id = marker.producer_id,
          .producer_epoch = marker.producer_epoch,
          .marker = {.coordinator_epoch = marker.coordinator_epoch},
          .timestamp = now};
}

// Errors: those of Partition::append() and OffsetManager::end_transaction().
Result<WrittenMarker> write_marker(HandlerContext& context, const WriteTxnMarkersRequest::WritableTxnMarker& marker,
                                   const std::string& topic, PartitionIndex index) {
  const record::MarkerBatch batch = batch_of(marker, context.wall_ms());
  WrittenMarker written{.producer_id = marker.producer_id, .code = nullptr, .partition = {}, .offsets = nullptr};
  WEIR_TRY(const replication::PartitionRef partition, context.partition(topic, index));
  written.partition = partition->id();
  if (topic == kOffsetsTopic) {
    WEIR_TRY(written.offsets, context.services().groups.offsets().end_transaction(index, batch, marker.transaction_version));
    return written;
  }
  WEIR_TRY(Bytes bytes, record::build_marker_batch(batch, context.services().codecs));
  if (partition->rules().timestamp_type == record::TimestampType::kLogAppendTime)
    record::set_log_append_time(bytes, batch.timestamp);
  const storage::AppendInfo info{
      .now = context.wall_ms(), .origin = storage::AppendOrigin::kCoordinator, .transaction_version = marker.transaction_version};
  WEIR_TRY(const storage::AppendResult appended, partition->append(SharedBytes::copy_of(bytes), info, -1));
  written.at = appended.last_offset;
  written.epoch = partition->leader_epoch();
  return written;
}

// One result for each requested partition, in order. The vectors do not grow afterwards, so pointers into them stay valid.
WriteTxnMarkersResponse outline_markers(const WriteTxnMarkersRequest& request) {
  WriteTxnMarkersResponse response;
  for (const auto& marker : request.markers) {
    auto& marker_result = response.markers.emplace_back();
    marker_result.producer_id = marker.producer_id;
    for (const auto& topic : marker.topics) {
      auto& of_topic = marker_result.topics.emplace_back();
      of_topic.name = topic.name;
      for (const PartitionIndex index : topic.partition_indexes) of_topic.partitions.push_back({.partition_index = index});
    }
  }
  return response;
}

std::vector<WrittenMarker> write_markers(HandlerContext& context, const WriteTxnMarkersRequest& request,
                                         WriteTxnMarkersResponse& response) {
  std::vector<WrittenMarker> all;
  for (size_t m = 0; m < request.markers.size(); ++m) {
    for (auto& topic : response.markers[m].topics) {
      for (auto& partition : topic.partitions) {
        Result<WrittenMarker> written = write_marker(context, request.markers[m], topic.name, partition.partition_index);
        if (written) {
          written->code = &partition.error_code;
          all.push_back(std::move(*written));
        } else {
          partition.error_code = to_leader_error(written.error().code());
        }
      }
    }
  }
  return all;
}

}  // namespace

Task<WriteTxnMarkersResponse> write_txn_markers(HandlerContext& context, const WriteTxnMarkersRequest& request) {
  context.exempt_from_quotas();
  WriteTxnMarkersResponse response = outline_markers(request);
  const std::vector<WrittenMarker> all = write_markers(context, request, response);
  const Deadline deadline = context.deadline_in(kMarkersTimeoutMs);
  for (const WrittenMarker& marker : all) {
    Result<void> done;
    if (marker.offsets != nullptr)
      done = co_await context.services().groups.offsets().wait_visible(marker.offsets);
    else if (const Result<replication::PartitionRef> partition = context.appended_to(marker.partition, marker.epoch))
      done = co_await (*partition)->wait_committed(marker.at, marker.epoch, deadline);
    else
      done = std::unexpected(partition.error());
    if (!done) *marker.code = to_leader_error(done.error().code());
  }
  for (const auto& marker : request.markers) context.services().txn_verifier.on_markers_written(marker.producer_id);
  co_return response;
}

}  // namespace weir::server
