#include "weir/metadata/controller/request_decisions.h"

#include "weir/metadata/controller/broker_partitions.h"
#include "weir/metadata/controller/partition_change.h"

namespace weir::metadata {
namespace {

using ElectionResult = protocol::ElectLeadersResponse::ReplicaElectionResult;

Result<void> elect_one(Draft& draft, const Topic* topic, PartitionIndex index, Election election) {
  const Partition* partition = topic == nullptr ? nullptr : topic->partition(index);
  if (partition == nullptr) return fail(ErrorCode::kUnknownTopicOrPartition, "the partition does not exist");
  const bool preferred = election == Election::kPreferred;
  const bool is_led = preferred ? partition->leader == partition->replicas.front() : partition->leader != kNoBroker;
  if (is_led) return fail(ErrorCode::kElectionNotNeeded);
  const PartitionRules rules = partition_rules(draft.context(), *topic);
  auto change = change_partition(rules, topic->id, index, *partition, {.election = election});
  if (!change || change->leader.value() < 0) {
    return fail(preferred ? ErrorCode::kPreferredLeaderNotAvailable : ErrorCode::kEligibleLeadersNotAvailable);
  }
  draft.add(std::move(*change));
  return {};
}

void add_result(ElectionResult& out, PartitionIndex index, const Result<void>& elected) {
  auto& result = out.partition_result.emplace_back();
  result.partition_id = index;
  result.error_message.reset();
  if (!elected) set_error(result, elected.error());
}

void elect_everywhere(Draft& draft, Election election, protocol::ElectLeadersResponse& response) {
  const auto topics = draft.image().topics_by_name;
  for (const auto& [name, topic] : topics) {
    ElectionResult& out = response.replica_election_results.emplace_back();
    out.topic = name;
    for (const auto& entry : topic->partitions) {
      const Result<void> elected = elect_one(draft, topic.get(), entry.key, election);
      const bool is_reported = elected || elected.error().code() != ErrorCode::kElectionNotNeeded;
      if (is_reported) add_result(out, entry.key, elected);
    }
  }
}

void elect_named(Draft& draft, Election election, const protocol::ElectLeadersRequest& request,
                 protocol::ElectLeadersResponse& response) {
  for (const auto& wanted : *request.topic_partitions) {
    ElectionResult& out = response.replica_election_results.emplace_back();
    out.topic = wanted.topic;
    for (const PartitionIndex index : wanted.partitions) {
      const TopicRef* found = draft.image().topics_by_name.find(wanted.topic);
      const TopicRef topic = found == nullptr ? nullptr : *found;  // keep it alive: the draft replaces it
      add_result(out, index, elect_one(draft, topic.get(), index, election));
    }
  }
}

}  // namespace

Result<Decision<protocol::ElectLeadersResponse>> elect_leaders(const ControllerContext& context,
                                                               const protocol::ElectLeadersRequest& request) {
  if (request.election_type != 0 && request.election_type != 1) {
    return fail(ErrorCode::kInvalidRequest, "invalid election type: expected preferred (0) or unclean (1)");
  }
  const Election election = request.election_type == 0 ? Election::kPreferred : Election::kUnclean;
  Draft draft(context);
  protocol::ElectLeadersResponse response;
  if (request.topic_partitions) {
    elect_named(draft, election, request, response);
  } else {
    elect_everywhere(draft, election, response);
  }
  return Decision<protocol::ElectLeadersResponse>{std::move(draft).take(), std::move(response), false};
}

std::vector<MetadataRecord> rebalance_leaders(const ControllerContext& context) {
  Draft draft(context);
  for (const auto& [id, topic] : context.image.topics_by_id) {
    for (const auto& entry : topic->partitions) {
      if (draft.size() == kElectionsPerPass) return std::move(draft).take();
      if (entry.value->leader != kNoBroker) (void)elect_one(draft, topic.get(), entry.key, Election::kPreferred);
    }
  }
  return std::move(draft).take();
}

std::vector<MetadataRecord> elect_leaderless_partitions(const ControllerContext& context) {
  Draft draft(context);
  elect_missing_leaders(draft);
  return std::move(draft).take();
}

}  // namespace weir::metadata
