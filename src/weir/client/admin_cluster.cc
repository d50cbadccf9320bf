#include "weir/client/admin_cluster.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/client/admin.h"
#include "weir/protocol/alter_partition_reassignments.h"
#include "weir/protocol/api_versions.h"
#include "weir/protocol/describe_cluster.h"
#include "weir/protocol/describe_quorum.h"
#include "weir/protocol/elect_leaders.h"
#include "weir/protocol/list_partition_reassignments.h"
#include "weir/protocol/remove_raft_voter.h"
#include "weir/protocol/unregister_broker.h"
#include "weir/protocol/unregister_controller.h"
#include "weir/protocol/update_features.h"

namespace weir::client {
namespace {

constexpr int32_t kMoveTimeoutMs = 30'000;
constexpr int16_t kFirstWithFenced = 2;
constexpr int8_t kPreferred = 0;
constexpr int8_t kUncleanElection = 1;
constexpr int64_t kCaughtUpWithinMs = 3'000;  // voters fetch at least every 500 ms

template <typename Response>
std::optional<std::string> message_of(const Response& response) {
  if constexpr (requires { response.error_message; }) return response.error_message;
  return std::nullopt;
}

template <typename Response>
std::optional<Error> controller_error(const Response& response) {
  if (response.error_code != ErrorCode::kNone) return response_error(response.error_code, message_of(response));
  // During a controller failover, DescribeQuorum reports NOT_LEADER_OR_FOLLOWER for its one partition.
  if constexpr (std::is_same_v<Response, protocol::DescribeQuorumResponse>) {
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code != ErrorCode::kNone) return response_error(partition.error_code, partition.error_message);
      }
    }
  }
  return std::nullopt;
}

// Retries while the controller is changing or overloaded.
template <typename Request>
Task<Result<typename Request::Response>> call_controller(Cluster& cluster, Request request, Patience patience) {
  for (int attempt = 0;; ++attempt) {
    WEIR_CO_TRY(typename Request::Response response, co_await cluster.call_any(request, patience));
    std::optional<Error> why = controller_error(response);
    if (!why) co_return response;
    if (reaction_to(why->code()) == Reaction::kFail) co_return fail(std::move(*why));
    WEIR_CO_CHECK(co_await cluster.back_off(attempt, std::move(*why), patience));
  }
}

QuorumReplica replica_of(const protocol::DescribeQuorumResponse::ReplicaState& state) {
  return {state.replica_id, state.replica_directory_id, state.log_end_offset, state.last_caught_up_timestamp};
}

}  // namespace

const QuorumReplica* QuorumState::voter(BrokerId id) const {
  const auto found = std::ranges::find(voters, id, &QuorumReplica::id);
  return found == voters.end() ? nullptr : &*found;
}

int64_t QuorumState::lag_of(const QuorumReplica& replica) const {
  const QuorumReplica* const first = voter(leader);
  return first == nullptr ? 0 : std::max<int64_t>(0, first->log_end.value() - std::max<int64_t>(0, replica.log_end.value()));
}

bool QuorumState::is_caught_up(const QuorumReplica& replica) const {
  const QuorumReplica* const first = voter(leader);
  if (first == nullptr) return false;
  if (replica.id == leader) return true;
  // A voter that has failed has no lag either while the log is idle, so the offsets decide only if there are no timestamps.
  if (first->last_caught_up == kNoTimestamp) return lag_of(replica) == 0;
  return replica.last_caught_up != kNoTimestamp && first->last_caught_up - replica.last_caught_up <= kCaughtUpWithinMs;
}

Task<Result<std::vector<RegisteredBroker>>> ClusterAdmin::brokers(Patience patience) {
  WEIR_CO_TRY(const ConnectionPtr connection, co_await cluster_.any_broker(patience));
  WEIR_CO_TRY(const int16_t version, connection->version_of(protocol::ApiKey::kDescribeCluster));
  protocol::DescribeClusterRequest request;
  request.include_fenced_brokers = version >= kFirstWithFenced;
  WEIR_CO_TRY(const auto response, co_await connection->call(request, cluster_.one_attempt(patience)));
  if (response.error_code != ErrorCode::kNone) co_return fail(response_error(response.error_code, response.error_message));
  std::vector<RegisteredBroker> found;
  for (const auto& broker : response.brokers) {
    found.push_back({broker.broker_id, {broker.host, static_cast<uint16_t>(broker.port)}, broker.rack, broker.is_fenced});
  }
  std::ranges::sort(found, {}, &RegisteredBroker::id);
  co_return found;
}

Task<Result<QuorumState>> ClusterAdmin::quorum(Patience patience) {
  protocol::DescribeQuorumRequest request;
  request.topics.push_back({.topic_name = std::string(kMetadataTopic), .partitions = {{PartitionIndex(0)}}});
  WEIR_CO_TRY(const auto response, co_await call_controller(cluster_, std::move(request), patience));
  if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1)
    co_return fail(ErrorCode::kMalformedFrame, "unexpected DescribeQuorum response: expected one partition");
  const auto& partition = response.topics[0].partitions[0];
  QuorumState state{.leader = partition.leader_id, .epoch = partition.leader_epoch};
  for (const auto& voter : partition.current_voters) state.voters.push_back(replica_of(voter));
  for (const auto& node : response.nodes) {
    const auto voter = std::ranges::find(state.voters, node.node_id, &QuorumReplica::id);
    if (voter == state.voters.end() || node.listeners.empty()) continue;
    voter->address = runtime::Endpoint{node.listeners[0].host, node.listeners[0].port}.text();
  }
  for (const auto& observer : partition.observers) state.observers.push_back(replica_of(observer));
  std::ranges::sort(state.voters, {}, &QuorumReplica::id);
  std::ranges::sort(state.observers, {}, &QuorumReplica::id);
  co_return state;
}

Task<Result<void>> ClusterAdmin::reassign(std::vector<Placement> assignments, Patience patience) {
  for (size_t begin = 0; begin < assignments.size(); begin += kMovesPerRequestMax) {
    protocol::AlterPartitionReassignmentsRequest request;
    request.timeout_ms = kMoveTimeoutMs;
    for (Placement& one : std::span(assignments).subspan(begin, std::min(kMovesPerRequestMax, assignments.size() - begin))) {
      if (request.topics.empty() || request.topics.back().name != one.topic) request.topics.emplace_back().name = one.topic;
      request.topics.back().partitions.push_back({.partition_index = one.partition, .replicas = std::move(one.replicas)});
    }
    WEIR_CO_TRY(const auto response, co_await call_controller(cluster_, std::move(request), patience));
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code == ErrorCode::kNone) continue;
        const Error why = response_error(partition.error_code, partition.error_message);
        co_return fail(why.code(),
                       fmt::format("cannot reassign {}-{}: {}", topic.name, partition.partition_index, why.message()));
      }
    }
  }
  co_return Result<void>();
}

Task<Result<std::vector<Reassignment>>> ClusterAdmin::reassignments(Patience patience) {
  protocol::ListPartitionReassignmentsRequest request;
  request.topics.reset();
  request.timeout_ms = kMoveTimeoutMs;
  WEIR_CO_TRY(const auto response, co_await call_controller(cluster_, std::move(request), patience));
  std::vector<Reassignment> running;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      running.push_back({{topic.name, partition.partition_index, partition.replicas}, partition.adding_replicas});
      for (const BrokerId removed : partition.removing_replicas) std::erase(running.back().target.replicas, removed);
    }
  }
  co_return running;
}

Task<Result<std::vector<std::string>>> ClusterAdmin::elect_preferred_leaders(Patience patience) {
  protocol::ElectLeadersRequest request;
  request.election_type = kPreferred;
  request.topic_partitions.reset();
  request.timeout_ms = kMoveTimeoutMs;
  WEIR_CO_TRY(const auto response, co_await call_controller(cluster_, std::move(request), patience));
  std::vector<std::string> failed;
  for (const auto& topic : response.replica_election_results) {
    for (const auto& partition : topic.partition_result) {
      if (partition.error_code != ErrorCode::kNone && partition.error_code != ErrorCode::kElectionNotNeeded)
        failed.push_back(fmt::format("{}-{}", topic.topic, partition.partition_id));
    }
  }
  co_return failed;
}

Task<Result<void>> ClusterAdmin::elect_unclean_leaders(std::vector<Placement> partitions, Patience patience) {
  for (size_t begin = 0; begin < partitions.size(); begin += kMovesPerRequestMax) {
    protocol::ElectLeadersRequest request;
    request.election_type = kUncleanElection;
    request.timeout_ms = kMoveTimeoutMs;
    auto& topics = request.topic_partitions.emplace();
    for (size_t i = begin; i < std::min(begin + kMovesPerRequestMax, partitions.size()); ++i) {
      if (topics.empty() || topics.back().topic != partitions[i].topic) topics.emplace_back().topic = partitions[i].topic;
      topics.back().partitions.push_back(partitions[i].partition);
    }
    WEIR_CO_TRY(const auto response, co_await call_controller(cluster_, std::move(request), patience));
    for (const auto& topic : response.replica_election_results) {
      for (const auto& partition : topic.partition_result) {
        const ErrorCode code = partition.error_code;
        if (code == ErrorCode::kNone || code == ErrorCode::kElectionNotNeeded || code == ErrorCode::kEligibleLeadersNotAvailable)
          continue;
        const Error why = response_error(code, partition.error_message);
        co_return fail(code,
                       fmt::format("cannot elect a leader for {}-{}: {}", topic.topic, partition.partition_id, why.message()));
      }
    }
  }
  co_return Result<void>();
}

Task<Result<void>> ClusterAdmin::remove_voter(QuorumReplica voter, Patience patience) {
  protocol::RemoveRaftVoterRequest request;
  request.cluster_id = cluster_.cluster_id();
  request.voter_id = voter.id;
  request.voter_directory_id = voter.directory_id;
  const auto response = co_await call_controller(cluster_, std::move(request), patience);
  // The voter existed a moment ago, so VOTER_NOT_FOUND means that an earlier attempt succeeded and its response was lost.
  if (!response && response.error().code() != ErrorCode::kVoterNotFound) co_return fail(response.error());
  co_return Result<void>();
}

Task<Result<void>> ClusterAdmin::unregister(BrokerId id, Patience patience) {
  protocol::UnregisterBrokerRequest request;
  request.broker_id = id;
  const auto response = co_await call_controller(cluster_, request, patience);
  if (!response && response.error().code() != ErrorCode::kBrokerIdNotRegistered) co_return fail(response.error());
  co_return Result<void>();
}

Task<Result<FeatureLevels>> finalized_features(Cluster& cluster, Patience patience) {
  protocol::ApiVersionsRequest request;
  request.client_software_name = "weir";
  request.client_software_version = "1";
  WEIR_CO_TRY(const auto response, co_await call_controller(cluster, std::move(request), patience));
  FeatureLevels levels;
  for (const auto& feature : response.finalized_features) levels[feature.name] = feature.max_version_level;
  co_return levels;
}

Task<Result<void>> upgrade_features(Cluster& cluster, FeatureLevels levels, bool validate_only, Patience patience) {
  protocol::UpdateFeaturesRequest request;
  request.validate_only = validate_only;
  for (const auto& [name, level] : levels) request.feature_updates.push_back({.feature = name, .max_version_level = level});
  WEIR_CO_TRY(const auto response, co_await call_controller(cluster, std::move(request), patience));
  for (const auto& result : response.results) {
    if (result.error_code != ErrorCode::kNone) co_return fail(response_error(result.error_code, result.error_message));
  }
  co_return Result<void>();
}

Task<Result<void>> unregister_controller(Cluster& cluster, BrokerId id, Patience patience) {
  protocol::UnregisterControllerRequest request;
  request.controller_id = id;
  const auto response = co_await call_controller(cluster, request, patience);
  if (!response && response.error().code() != ErrorCode::kControllerIdNotRegistered) co_return fail(response.error());
  co_return Result<void>();
}

}  // namespace weir::client
