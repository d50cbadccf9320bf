#include "weir/metadata/controller/request_decisions.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/metadata/controller/assignments.h"
#include "weir/metadata/controller/draft.h"
#include "weir/metadata/controller/partition_change.h"

namespace weir::metadata {
namespace {

using Replicas = std::vector<BrokerId>;
using RequestedMove = protocol::AlterPartitionReassignmentsRequest::ReassignablePartition;

// The `replicas` that are in `others` if `listed`, or that are not in it otherwise.
Replicas select(const Replicas& replicas, const Replicas& others, bool listed) {
  Replicas chosen;
  std::ranges::copy_if(replicas, std::back_inserter(chosen),
                       [&](BrokerId id) { return (std::ranges::find(others, id) != others.end()) == listed; });
  return chosen;
}

// The replication factor once any reassignment in progress has completed.
size_t target_replication_factor(const Partition& partition) {
  return select(partition.replicas, partition.removing_replicas, false).size();
}

Result<PartitionUpdate> moved_to(const MetadataImage& image, const Partition& partition, const Replicas& target,
                                 bool may_resize) {
  // Unlike in Kafka, a partition that names an unregistered broker can be reordered, which weir cluster elect depends on.
  if (!std::ranges::is_permutation(target, partition.replicas)) WEIR_CHECK(check_assignment(image, target, std::nullopt));
  if (!may_resize && target.size() != target_replication_factor(partition)) {
    return fail(ErrorCode::kInvalidReplicationFactor,
                fmt::format("the reassignment would change the replication factor from {} to {}",
                            target_replication_factor(partition), target.size()));
  }
  PartitionUpdate update;
  update.removing = select(partition.replicas, target, false);
  std::ranges::sort(*update.removing);
  // Replicas that an earlier reassignment was adding, and that this one keeps, are still being added.
  update.adding = select(target, select(partition.replicas, partition.adding_replicas, false), false);
  std::ranges::sort(*update.adding);
  update.replicas = target;
  update.replicas->insert(update.replicas->end(), update.removing->begin(), update.removing->end());
  return update;
}

// The replicas that have every committed record, or failing that the last known leader.
const Replicas& complete_replicas(const Partition& partition) {
  if (!partition.isr.empty()) return partition.isr;
  return partition.elr.empty() ? partition.last_known_elr : partition.elr;
}

Result<PartitionUpdate> cancelled_move(const PartitionRules& rules, const Partition& partition) {
  if (!is_reassigning(partition))
    return fail(ErrorCode::kNoReassignmentInProgress, "no reassignment is in progress for the partition");
  PartitionUpdate update;
  update.replicas = select(partition.replicas, partition.adding_replicas, false);
  update.isr = select(partition.isr, partition.adding_replicas, false);
  update.adding.emplace();
  update.removing.emplace();
  const auto is_available = [&](BrokerId id) { return rules.is_acceptable_leader(partition, id); };
  const bool is_safe = !select(*update.replicas, complete_replicas(partition), true).empty() ||
                       std::ranges::any_of(select(*update.replicas, partition.elr, true), is_available);
  if (is_safe) return update;
  if (!rules.unclean_election || std::ranges::none_of(*update.replicas, is_available)) {
    return fail(ErrorCode::kInvalidReplicaAssignment,
                "cannot cancel the reassignment without losing records: none of the original replicas is in sync");
  }
  update.election = Election::kUnclean;
  return update;
}

Result<void> move_one(Draft& draft, const std::string& name, const RequestedMove& requested, bool may_resize) {
  const TopicRef* found = draft.image().topics_by_name.find(name);
  const TopicRef topic = found == nullptr ? nullptr : *found;  // keep it alive: the draft replaces it
  const Partition* partition = topic == nullptr ? nullptr : topic->partition(requested.partition_index);
  if (partition == nullptr) {
    return fail(ErrorCode::kUnknownTopicOrPartition,
                fmt::format("partition {}-{} does not exist", name, requested.partition_index));
  }
  const PartitionRules rules = partition_rules(draft.context(), *topic);
  WEIR_TRY(const PartitionUpdate update, requested.replicas ? moved_to(draft.image(), *partition, *requested.replicas, may_resize)
                                                            : cancelled_move(rules, *partition));
  auto change = change_partition(rules, topic->id, requested.partition_index, *partition, update);
  if (!change) return {};
  if (draft.size() == kRecordsPerChangeMax) return fail(ErrorCode::kPolicyViolation, "too many reassignments in one request");
  draft.add(std::move(*change));
  return {};
}

using ListedTopic = protocol::ListPartitionReassignmentsResponse::OngoingTopicReassignment;

void list_one(const Topic& topic, PartitionIndex index, ListedTopic& listed) {
  const Partition* partition = topic.partition(index);
  if (partition == nullptr || !is_reassigning(*partition)) return;
  listed.partitions.push_back({index, partition->replicas, partition->adding_replicas, partition->removing_replicas});
}

}  // namespace

Result<Decision<protocol::AlterPartitionReassignmentsResponse>> alter_partition_reassignments(
    const ControllerContext& context, const protocol::AlterPartitionReassignmentsRequest& request) {
  Draft draft(context);
  protocol::AlterPartitionReassignmentsResponse response;
  response.error_message.reset();
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  for (const auto& requested : request.topics) {
    auto& out = response.responses.emplace_back();
    out.name = requested.name;
    for (const RequestedMove& partition : requested.partitions) {
      auto& result = out.partitions.emplace_back();
      result.partition_index = partition.partition_index;
      result.error_message.reset();
      const Result<void> moved = move_one(draft, requested.name, partition, request.allow_replication_factor_change);
      if (!moved) set_error(result, moved.error());
    }
  }
  return Decision<protocol::AlterPartitionReassignmentsResponse>{std::move(draft).take(), std::move(response)};
}

Result<void> start_reassignment(Draft& draft, const std::string& topic, PartitionIndex index, std::vector<BrokerId> replicas) {
  return move_one(draft, topic, {.partition_index = index, .replicas = std::move(replicas)}, true);
}

protocol::ListPartitionReassignmentsResponse list_partition_reassignments(
    const MetadataImage& image, const protocol::ListPartitionReassignmentsRequest& request) {
  protocol::ListPartitionReassignmentsResponse response;
  response.error_message.reset();
  const auto keep = [&](ListedTopic listed) {
    if (!listed.partitions.empty()) response.topics.push_back(std::move(listed));
  };
  if (!request.topics) {
    for (const auto& [name, topic] : image.topics_by_name) {
      ListedTopic listed{.name = name};
      for (const auto& entry : topic->partitions) list_one(*topic, entry.key, listed);
      keep(std::move(listed));
    }
    return response;
  }
  for (const auto& requested : *request.topics) {
    const Topic* topic = image.topic(std::string_view(requested.name));
    if (topic == nullptr) continue;
    ListedTopic listed{.name = requested.name};
    for (const PartitionIndex index : requested.partition_indexes) list_one(*topic, index, listed);
    keep(std::move(listed));
  }
  return response;
}

}  // namespace weir::metadata
