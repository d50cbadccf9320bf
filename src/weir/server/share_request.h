// Code shared by ShareFetch and ShareAcknowledge: acknowledgements, authorization and leader hints.
#pragma once

#include <vector>

#include "weir/coordinator/share/share_partition_manager.h"
#include "weir/server/context.h"

namespace weir::server {

using ShareTopicPartition = coordinator::modern::TopicPartition;

// Whether share.version is finalized at 1 or higher.
bool share_groups_enabled(const HandlerContext& context);
inline constexpr std::string_view kShareGroupsDisabled = "Share groups are not enabled; upgrade the feature share.version to 1.";

// True if the caller has READ on the topic, or the topic ID is unknown.
bool may_read_topic_id(const HandlerContext& context, Uuid topic);

// Checks that `group` is an empty share group or, if `may_be_new`, does not exist. Errors: kUnsupportedVersion, kInvalidGroupId,
// kGroupIdNotFound, kNonEmptyGroup, and coordinator errors.
Result<void> check_empty_share_group(const HandlerContext& context, const std::string& group, bool may_be_new);

// The acknowledgements for one partition. They point into the request.
struct PartitionAcks {
  ShareTopicPartition partition;
  std::vector<coordinator::share::Acknowledgement> batches;
};

template <typename Topics>
std::vector<PartitionAcks> collect_acks(const Topics& topics) {
  std::vector<PartitionAcks> all;
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.acknowledgement_batches.empty()) continue;
      PartitionAcks& acks = all.emplace_back();
      acks.partition = {topic.topic_id, partition.partition_index};
      for (const auto& batch : partition.acknowledgement_batches) {
        acks.batches.push_back({batch.first_offset, batch.last_offset, batch.acknowledge_types});
      }
    }
  }
  return all;
}

// Errors: kInvalidRequest for a missing or invalid group ID or member ID.
Result<coordinator::share::MemberKey> member_of(const std::optional<std::string>& group,
                                                const std::optional<std::string>& member);

// Applies the acknowledgements, waits until all are persisted or rejected, and returns their outcomes in order. Lock renewals are
// accepted only if `is_renewal` is true.
Task<std::vector<Error>> acknowledge_all(HandlerContext& context, const coordinator::share::Session& session,
                                         const std::vector<PartitionAcks>& acks, bool is_renewal);

int32_t lock_ms_of(HandlerContext& context, std::string_view group);

// If `row` has a leadership error, adds the current leader and its endpoint to the response.
template <typename Row, typename Response>
void add_share_leader_hint(const HandlerContext& context, const ShareTopicPartition& at, Row& row, Response& response) {
  if (row.error_code != ErrorCode::kNotLeaderOrFollower && row.error_code != ErrorCode::kFencedLeaderEpoch) return;
  const metadata::Topic* const topic = context.image().topic(at.topic);
  const metadata::Partition* const partition = topic == nullptr ? nullptr : topic->partition(at.partition);
  if (partition == nullptr) return;
  row.current_leader.leader_id = partition->leader;
  row.current_leader.leader_epoch = partition->leader_epoch;
  const metadata::Broker* const broker = context.image().broker(partition->leader);
  const metadata::Endpoint* const endpoint = context.endpoint_of(broker);
  if (endpoint == nullptr) return;
  for (const auto& known : response.node_endpoints) {
    if (known.node_id == broker->id) return;
  }
  auto& added = response.node_endpoints.emplace_back();
  added.node_id = broker->id;
  added.host = endpoint->host;
  added.port = endpoint->port;
  added.rack = broker->rack;
}

}  // namespace weir::server
