// TxnOffsetCommit 0-6: commits a group's offsets as part of a transaction. They become visible when it commits.
// - The group's partition of __consumer_offsets must be in the transaction (server/txn_verifier.h). Version 5 adds it; otherwise
//   a missing partition is TRANSACTION_ABORTABLE (version 4) or INVALID_TXN_STATE.
// - From version 3 the request may name the member: UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, ILLEGAL_GENERATION (also for a group
//   that does not exist).
// - UNKNOWN_TOPIC_OR_PARTITION and OFFSET_METADATA_TOO_LARGE affect only their partition.
// - Version 6 identifies topics by ID (UNKNOWN_TOPIC_ID), and returns GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH where earlier
//   versions return ILLEGAL_GENERATION (KIP-1319).
#include "weir/base/internal_topics.h"
#include "weir/coordinator/group_coordinator.h"
#include "weir/coordinator/partition_of.h"
#include "weir/protocol/txn_offset_commit.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/metadata_length.h"

namespace weir::server {
namespace {

using protocol::TxnOffsetCommitRequest;
using protocol::TxnOffsetCommitResponse;

constexpr int16_t kFirstOffsetsWithLoading = 2;  // older producers treat COORDINATOR_LOAD_IN_PROGRESS as fatal
constexpr int16_t kFirstOffsetsWithAbortable = 4;
constexpr int16_t kFirstOffsetsThatAdd = 5;
constexpr int16_t kFirstOffsetsWithTopicIds = 6;

// Adds the valid offsets to `commit` and a result for each partition to `response`. Returns the error codes that depend on the
// outcome of the commit.
std::vector<ErrorCode*> gather_offsets(const HandlerContext& context, const TxnOffsetCommitRequest& request,
                                       coordinator::Commit& commit, TxnOffsetCommitResponse& response) {
  const int32_t metadata_units_max = context.services().groups.options().metadata_bytes_max;
  const TimestampMs now = context.wall_ms();
  const bool by_id = context.version() >= kFirstOffsetsWithTopicIds;
  std::vector<ErrorCode*> codes;
  response.topics.resize(request.topics.size());
  for (size_t t = 0; t < request.topics.size(); ++t) {
    const auto& topic = request.topics[t];
    const metadata::Topic* known = by_id ? context.image().topic(topic.topic_id) : context.image().topic(topic.name);
    response.topics[t].name = topic.name;
    response.topics[t].topic_id = topic.topic_id;
    response.topics[t].partitions.resize(topic.partitions.size());
    for (size_t p = 0; p < topic.partitions.size(); ++p) {
      const auto& partition = topic.partitions[p];
      auto& result = response.topics[t].partitions[p];
      result.partition_index = partition.partition_index;
      if (known == nullptr || known->partition(partition.partition_index) == nullptr) {
        result.error_code = known == nullptr && by_id ? ErrorCode::kUnknownTopicId : ErrorCode::kUnknownTopicOrPartition;
        continue;
      }
      std::string metadata = partition.committed_metadata.value_or("");
      if (exceeds_utf16_length(metadata, metadata_units_max)) {
        result.error_code = ErrorCode::kOffsetMetadataTooLarge;
        continue;
      }
      codes.push_back(&result.error_code);
      commit.changes.push_back({{known->name, partition.partition_index},
                                coordinator::CommittedOffset{.offset = partition.committed_offset,
                                                             .leader_epoch = partition.committed_leader_epoch,
                                                             .metadata = std::move(metadata),
                                                             .commit_time = now,
                                                             .topic_id = topic.topic_id}});
    }
  }
  return codes;
}

// Adds the group's partition to the transaction, or verifies it. Errors: those of TxnVerifier::verify(), kNotCoordinator.
Task<Result<storage::TransactionGuard>> join_transaction(HandlerContext& context, const TxnOffsetCommitRequest& request) {
  const metadata::Topic* topic = context.image().topic(kOffsetsTopic);
  if (topic == nullptr || topic->partition_count() == 0) co_return fail(ErrorCode::kNotCoordinator);
  const PartitionIndex index = coordinator::partition_of(request.group_id, topic->partition_count());
  const Result<replication::PartitionRef> partition = context.partition(kOffsetsTopic, index);
  if (!partition || !(*partition)->check_leader(kNoLeaderEpoch)) co_return fail(ErrorCode::kNotCoordinator);
  const TransactionClient client{.transactional_id = request.transactional_id,
                                 .producer_id = request.producer_id,
                                 .producer_epoch = request.producer_epoch,
                                 .adds_partitions = context.version() >= kFirstOffsetsThatAdd,
                                 .supports_abortable = context.version() >= kFirstOffsetsWithAbortable};
  std::vector<VerifiedPartition> admitted(1);
  admitted.front().partition = *partition;
  co_await context.services().txn_verifier.verify(client, &admitted, context.for_controller());
  if (admitted.front().error != ErrorCode::kNone) co_return fail(admitted.front().error);
  co_return admitted.front().guard;
}

Task<Result<void>> commit_txn_offsets(HandlerContext& context, const TxnOffsetCommitRequest& request,
                                      coordinator::Commit commit) {
  // Do not contact the transaction coordinator unless this broker coordinates the group.
  if (const auto group = context.services().groups.find(request.group_id); !group) co_return fail(group.error());
  WEIR_CO_TRY(const storage::TransactionGuard guard, co_await join_transaction(context, request));
  commit.transaction = {.producer_id = request.producer_id, .producer_epoch = request.producer_epoch, .guard = guard};
  co_return co_await context.services().groups.offsets().commit(std::move(commit));
}

// Maps an error to one that clients of `version` can handle.
ErrorCode to_txn_commit_error(ErrorCode code, int16_t version, int32_t generation) {
  // Without a generation, a missing group is created, so GROUP_ID_NOT_FOUND means a share group.
  if ((code == ErrorCode::kGroupIdNotFound && generation >= 0) || code == ErrorCode::kStaleMemberEpoch)
    return version >= kFirstOffsetsWithTopicIds ? code : ErrorCode::kIllegalGeneration;
  if (code == ErrorCode::kNetworkException) code = ErrorCode::kCoordinatorLoadInProgress;
  if (code == ErrorCode::kConcurrentTransactions && version < kFirstOffsetsThatAdd) code = ErrorCode::kCoordinatorLoadInProgress;
  const bool is_unexpected = code == ErrorCode::kCoordinatorLoadInProgress && version < kFirstOffsetsWithLoading;
  return is_unexpected ? ErrorCode::kCoordinatorNotAvailable : code;
}

}  // namespace

Task<TxnOffsetCommitResponse> txn_offset_commit(HandlerContext& context, const TxnOffsetCommitRequest& request) {
  TxnOffsetCommitResponse response;
  coordinator::Commit commit{.group = request.group_id,
                             .identity = {request.member_id, request.group_instance_id},
                             .generation = request.generation_id_or_member_epoch};
  const std::vector<ErrorCode*> codes = gather_offsets(context, request, commit, response);
  if (codes.empty()) co_return response;
  const Result<void> stored = co_await commit_txn_offsets(context, request, std::move(commit));
  if (stored) co_return response;
  for (ErrorCode* code : codes)
    *code = to_txn_commit_error(stored.error().code(), context.version(), request.generation_id_or_member_epoch);
  co_return response;
}

}  // namespace weir::server
