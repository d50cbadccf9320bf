#include "weir/chain/log_topic.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/core.h>

#include "weir/chain/partition_client.h"
#include "weir/protocol/create_topics.h"
#include "weir/protocol/describe_cluster.h"

namespace weir::chain {
namespace {

constexpr size_t kLogReplicas = 3;
constexpr Duration kCreateAttemptTimeout = 3s;
constexpr Duration kCreateRetryDelay = 100ms;

// What earlier attempts have found out about the cluster.
struct LogCreation {
  std::string name;
  size_t replicas = 0;             // 0 until the brokers are counted
  bool has_fenced_brokers = true;  // DescribeCluster can list them
  bool is_weir = true;
};

protocol::CreateTopicsRequest log_topic_request(const LogCreation& creation) {
  protocol::CreateTopicsRequest request;
  request.timeout_ms = static_cast<int32_t>(kCreateAttemptTimeout / 1ms);
  auto& topic = request.topics.emplace_back();
  topic.name = creation.name;
  topic.num_partitions = 1;
  topic.replication_factor = static_cast<int16_t>(creation.replicas);
  const std::pair<const char*, const char*> options[] = {
      {"cleanup.policy", "delete"},
      {"retention.ms", "-1"},
      {"retention.bytes", "-1"},
      {"segment.bytes", "16777216"},
      {"max.message.bytes", "2097152"},
      {"compression.type", "producer"},
      {"message.timestamp.type", "LogAppendTime"},  // a broker may reject the timestamps of a writer whose clock is wrong
      {"unclean.leader.election.enable", "false"},
      {"min.insync.replicas", creation.replicas == kLogReplicas ? "2" : "1"},
      {creation.is_weir ? "weir.flush.on.ack" : "flush.messages", creation.is_weir ? "true" : "1"},
  };
  for (const auto& [name, value] : options) topic.configs.push_back({.name = name, .value = value});
  return request;
}

// Sends `call` to the broker that responded to the last lookup, which is therefore not paused.
Task<Result<void>> call_responder(PartitionClient* partition, std::shared_ptr<PendingRequest> pending, rpc::Call call,
                                  client::Patience patience) {
  Connections& connections = partition->shared().connections;
  const runtime::Endpoint& to = partition->address(*pending, {partition->route().responder()});
  connections.send(connections.reserve(to, Purpose::kAdmin), pending, call, INT16_MAX);
  while (!pending->outcome) {
    const Result<void> woken =
        co_await pending->subscriber->changed.wait(connections.executor(), patience.deadline, patience.stop);
    if (!woken) co_return woken;
  }
  co_return *pending->outcome;
}

// One attempt. After an error that it has learned from, it returns kUnavailable.
Task<Result<Uuid>> try_create_log_topic(SharedClient* shared, LogCreation* creation, client::Patience patience) {
  PartitionClient partition(*shared, {creation->name});
  WEIR_CO_CHECK(co_await partition.find_broker(patience));
  if (creation->replicas == 0) {
    const auto described = std::make_shared<Exchange<protocol::DescribeClusterRequest>>();
    described->request.include_fenced_brokers = creation->has_fenced_brokers;
    const Result<void> done = co_await call_responder(&partition, described, described->call(), patience);
    if (!done && done.error().code() == ErrorCode::kUnsupportedVersion && std::exchange(creation->has_fenced_brokers, false)) {
      co_return fail(ErrorCode::kUnavailable);
    }
    WEIR_CO_CHECK(done);
    if (described->response.error_code != ErrorCode::kNone) co_return fail(described->response.error_code);
    creation->replicas = std::clamp<size_t>(described->response.brokers.size(), 1, kLogReplicas);
  }
  const auto created = std::make_shared<Exchange<protocol::CreateTopicsRequest>>();
  created->request = log_topic_request(*creation);
  WEIR_CO_CHECK(co_await call_responder(&partition, created, created->call(), patience));
  if (created->response.topics.size() != 1) co_return fail(ErrorCode::kMalformedFrame, "the response does not match the request");
  const auto& topic = created->response.topics.front();
  const ErrorCode code = topic.error_code;
  if (code == ErrorCode::kNone) co_return topic.topic_id;
  if (code == ErrorCode::kInvalidConfig && std::exchange(creation->is_weir, false)) co_return fail(ErrorCode::kUnavailable);
  // An administrator may have created the topic for a user who cannot.
  if (code == ErrorCode::kTopicAlreadyExists || code == ErrorCode::kTopicAuthorizationFailed) {
    const Result<void> found = co_await partition.find_leader(patience);
    if (found) co_return partition.route().id();
    if (code == ErrorCode::kTopicAlreadyExists) co_return fail(found.error());
  }
  co_return fail(code, topic.error_message.value_or(""));
}

}  // namespace

Task<Result<Uuid>> create_log_topic(client::Cluster* cluster, std::string name, client::Patience patience) {
  const std::shared_ptr<SharedClient> shared = SharedClient::acquire(*cluster);
  runtime::Executor& executor = cluster->environment().executor;
  LogCreation creation{name};
  Result<Uuid> id;
  for (;;) {
    const Deadline deadline = Deadline::at(std::min(patience.deadline.when, executor.now() + kCreateAttemptTimeout));
    id = co_await try_create_log_topic(shared.get(), &creation, {deadline, patience.stop});
    if (id) break;
    const ErrorCode code = id.error().code();
    const bool is_permanent = code == ErrorCode::kCancelled || client::reaction_to(code) == client::Reaction::kFail;
    if (is_permanent || executor.now() + kCreateRetryDelay >= patience.deadline.when) {
      const std::string reason = id.error().message().empty() ? id.error().describe() : id.error().message();
      id = fail(is_permanent ? code : ErrorCode::kDeadlineExceeded, fmt::format("cannot create topic \"{}\": {}", name, reason));
      break;
    }
    (void)co_await runtime::sleep_until(executor, executor.now() + kCreateRetryDelay, patience.stop);
  }
  co_await shared->release();
  co_return id;
}

}  // namespace weir::chain
