#include "weir/server/client_errors.h"

namespace weir::server {
namespace {

// Who serves an API. It determines where a client must look after a failure.
enum class ApiRole : uint8_t {
  kTransactionCoordinator,
  kGroupCoordinator,  // requests of members
  kOtherCoordinator,  // group administration and share state
  kCoordinatorLookup,
  kPartitionLeader,
  kQuorumReplica,
  kController,
  kAnyBroker,
};

ApiRole role_of_api(protocol::ApiKey api, bool on_controller) {
  using enum protocol::ApiKey;
  switch (api) {
    case kInitProducerId:
    case kAddPartitionsToTxn:
    case kAddOffsetsToTxn:
    case kEndTxn:
    case kTxnOffsetCommit: return ApiRole::kTransactionCoordinator;
    case kOffsetCommit:
    case kJoinGroup:
    case kHeartbeat:
    case kLeaveGroup:
    case kSyncGroup:
    case kConsumerGroupHeartbeat:
    case kShareGroupHeartbeat:
    case kStreamsGroupTopologyDescriptionUpdate:
    case kStreamsGroupHeartbeat: return ApiRole::kGroupCoordinator;
    case kOffsetFetch:
    case kOffsetDelete:
    case kDescribeGroups:
    case kDeleteGroups:
    case kDescribeTransactions:
    case kConsumerGroupDescribe:
    case kShareGroupDescribe:
    case kStreamsGroupDescribe:
    case kDescribeShareGroupOffsets:
    case kAlterShareGroupOffsets:
    case kDeleteShareGroupOffsets:
    case kInitializeShareGroupState:
    case kReadShareGroupState:
    case kWriteShareGroupState:
    case kDeleteShareGroupState:
    case kReadShareGroupStateSummary: return ApiRole::kOtherCoordinator;
    case kFindCoordinator:
    case kListGroups:
    case kListTransactions: return ApiRole::kCoordinatorLookup;
    case kFetch: return on_controller ? ApiRole::kQuorumReplica : ApiRole::kPartitionLeader;
    case kProduce:
    case kListOffsets:
    case kDeleteRecords:
    case kOffsetForLeaderEpoch:
    case kWriteTxnMarkers:
    case kDescribeProducers:
    case kShareFetch:
    case kShareAcknowledge: return ApiRole::kPartitionLeader;
    case kVote:
    case kBeginQuorumEpoch:
    case kEndQuorumEpoch:
    case kFetchSnapshot:
    case kUpdateRaftVoter: return ApiRole::kQuorumReplica;
    default: return on_controller || protocol::api_info(api).forwardable ? ApiRole::kController : ApiRole::kAnyBroker;
  }
}

bool is_coordinator_role(ApiRole role) {
  return role == ApiRole::kTransactionCoordinator || role == ApiRole::kGroupCoordinator || role == ApiRole::kOtherCoordinator;
}

// This node has given up the role, or is shutting down.
ErrorCode error_when_moved(ApiRole role) {
  if (is_coordinator_role(role)) return ErrorCode::kNotCoordinator;
  switch (role) {
    case ApiRole::kCoordinatorLookup: return ErrorCode::kCoordinatorNotAvailable;
    case ApiRole::kPartitionLeader: return ErrorCode::kNotLeaderOrFollower;
    case ApiRole::kQuorumReplica: return ErrorCode::kBrokerNotAvailable;
    case ApiRole::kController: return ErrorCode::kNotController;
    default: return ErrorCode::kRequestTimedOut;
  }
}

// A group member recovers from the other errors by joining again. It keeps getting them, so that groups still rebalance while
// only the controllers are down.
bool is_fatal_for_client(ApiRole role, ErrorCode code) {
  switch (code) {
    case ErrorCode::kProducerFenced:
    case ErrorCode::kInvalidProducerEpoch:
    case ErrorCode::kInvalidProducerIdMapping:
    case ErrorCode::kInvalidTxnState: return role == ApiRole::kTransactionCoordinator;
    case ErrorCode::kFencedInstanceId:
    case ErrorCode::kUnreleasedInstanceId:
    case ErrorCode::kGroupIdNotFound: return role == ApiRole::kTransactionCoordinator || role == ApiRole::kGroupCoordinator;
    default: return false;
  }
}

}  // namespace

ErrorCode error_for_client(const ErrorContext& context, ErrorCode code) {
  const ApiRole role = role_of_api(context.api, context.on_controller);
  const bool is_coordinator = is_coordinator_role(role) || role == ApiRole::kCoordinatorLookup;
  switch (code) {
    case ErrorCode::kCancelled:
    case ErrorCode::kUnavailable: return error_when_moved(role);
    // Another node did not respond, so the outcome is unknown.
    case ErrorCode::kDeadlineExceeded:
    case ErrorCode::kConnectionClosed:
    case ErrorCode::kConnectionRefused:
    case ErrorCode::kUnreachable: return is_coordinator ? ErrorCode::kCoordinatorNotAvailable : ErrorCode::kRequestTimedOut;
    // Clients do not expect KAFKA_STORAGE_ERROR from a coordinator.
    case ErrorCode::kKafkaStorageError:
    case ErrorCode::kDiskError:
    case ErrorCode::kNoSpace:
    case ErrorCode::kMalformedFile: return is_coordinator ? error_when_moved(role) : code;
    default: return context.may_be_replaced && is_fatal_for_client(role, code) ? ErrorCode::kNotCoordinator : code;
  }
}

}  // namespace weir::server
