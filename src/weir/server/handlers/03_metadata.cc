// Metadata 0-13: which brokers live, which topics exist, who leads each partition.
//   Version 0: no topics named means all; 1+: null means all, empty none. A topic named twice is answered once.
//   12+ also by id (10 and 11 have the field and refuse it with INVALID_REQUEST): UNKNOWN_TOPIC_ID.
//   A named unknown topic is created when the client and auto.create.topics.enable allow it; this answer still says
//   UNKNOWN_TOPIC_OR_PARTITION, the client asks again. An impossible name: INVALID_TOPIC_EXCEPTION. Of internal topics only
//   __consumer_offsets is made, by the coordinator.
//   A group leader that is computing an assignment gets the new topic's partitions instead (decision 30).
//   Fenced brokers are left out; a leader that this listener cannot show: LISTENER_NOT_FOUND (6+), LEADER_NOT_AVAILABLE.
#include <algorithm>
#include <set>

#include "weir/base/internal_topics.h"
#include "weir/base/topic_name.h"
#include "weir/base/weir_topics.h"
#include "weir/coordinator/group_coordinator.h"
#include "weir/metadata/topic_config.h"
#include "weir/protocol/create_topics.h"
#include "weir/protocol/metadata.h"
#include "weir/runtime/wait_queue.h"
#include "weir/server/access/owner_only.h"
#include "weir/server/audit/audited.h"
#include "weir/server/cluster_operations.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/partition_row.h"

namespace weir::server {
namespace {

using protocol::MetadataRequest;
using protocol::MetadataResponse;
using TopicAnswer = MetadataResponse::MetadataResponseTopic;

constexpr int16_t kFirstVersionWithAutoCreateFlag = 4;
constexpr int16_t kFirstVersionWithListenerNotFound = 6;
constexpr int16_t kFirstVersionByTopicId = 12;
constexpr Duration kNewTopicWaitMax = 2s;
constexpr Duration kNewTopicPollInterval = 5ms;

void add_partitions(const HandlerContext& context, const metadata::Topic& topic, TopicAnswer& answer) {
  const metadata::MetadataImage& image = context.image();
  for (int32_t i = 0; i < topic.partition_count(); ++i) {
    const metadata::Partition* partition = topic.partition(PartitionIndex(i));
    WEIR_ASSERT(partition != nullptr, i);
    auto& row = answer.partitions.emplace_back();
    fill_partition_row(image, PartitionIndex(i), *partition, row);
    if (row.error_code == ErrorCode::kNone && context.endpoint_of(image.broker(row.leader_id)) == nullptr) {
      row.error_code = context.version() >= kFirstVersionWithListenerNotFound ? ErrorCode::kListenerNotFound : ErrorCode::kLeaderNotAvailable;
      row.leader_id = kNoBroker;
    }
  }
}

TopicAnswer describe(const HandlerContext& context, const MetadataRequest& request, const metadata::Topic& topic) {
  TopicAnswer answer;
  answer.name = topic.name;
  answer.topic_id = topic.id;
  answer.is_internal = is_internal_topic(topic.name) || is_sql_state_topic(topic.name);
  if (request.include_topic_authorized_operations) answer.topic_authorized_operations = context.operations(security::topic(topic.name));
  add_partitions(context, topic, answer);
  return answer;
}

Task<protocol::CreateTopicsResponse> ask_to_create(HandlerContext& context, const protocol::CreateTopicsRequest& request) {
  Result<protocol::CreateTopicsResponse> created = co_await context.controller().send(request, context.for_controller());
  if (created) co_return std::move(*created);
  protocol::CreateTopicsResponse failed;
  reject_all(request, failed, created.error());
  co_return failed;
}

// The name is legal and the topic does not exist: have it made, as one of the broker's defaults. An internal one is its
// coordinator's alone to make. Returns kNone if the controller has the topic now.
Task<ErrorCode> create_automatically(HandlerContext& context, std::string name) {
  if (name == kOffsetsTopic) co_await context.services().groups.ensure_topic();
  if (is_internal_topic(name) || is_sql_state_topic(name)) co_return ErrorCode::kUnknownTopicOrPartition;
  if (access::is_reserved_for_owner(*context.request().session, security::Operation::kCreate, security::topic(name)))
    co_return ErrorCode::kTopicAuthorizationFailed;
  protocol::CreateTopicsRequest create;
  auto& topic = create.topics.emplace_back();
  topic.name = std::move(name);
  // As in Kafka, this broker's settings take precedence over the controller's.
  topic.num_partitions = static_cast<int32_t>(metadata::broker_number_set(context.config(), "num.partitions").value_or(-1));
  const int64_t factor = metadata::broker_number_set(context.config(), "default.replication.factor").value_or(-1);
  topic.replication_factor = static_cast<int16_t>(std::clamp<int64_t>(factor, INT16_MIN, INT16_MAX));
  const auto error_of = [](const protocol::CreateTopicsResponse& made) {
    return made.topics.empty() ? ErrorCode::kNone : made.topics[0].error_code;
  };
  ErrorCode error = ErrorCode::kNone;
  if (context.services().audit.is_enabled()) {
    // Clients ask again and again for what cannot be made: that is only counted.
    create.validate_only = true;
    const protocol::CreateTopicsResponse checked = co_await ask_to_create(context, create);
    create.validate_only = false;
    error = error_of(checked);
    if (error != ErrorCode::kNone) audit::record_failure(context, "CreateTopics", fmt::format("topic {}", create.topics[0].name), error);
  }
  if (error == ErrorCode::kNone) {
    const protocol::CreateTopicsResponse created = co_await audit::audited(context, create, &ask_to_create);
    error = error_of(created);
  }
  if (error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists) co_return ErrorCode::kNone;
  if (error == ErrorCode::kInvalidTopicException) co_return error;
  if (error == ErrorCode::kInvalidReplicationFactor) co_return error;
  co_return ErrorCode::kUnknownTopicOrPartition;
}

// Waits until this broker's metadata has a topic that the controller has created.
Task<void> wait_for_new_topic(HandlerContext& context, std::string name) {
  const MonoTime latest = context.now() + kNewTopicWaitMax;
  while (context.image().topic(name) == nullptr && context.now() < latest) {
    const Result<void> slept =
        co_await runtime::sleep_until(context.executor(), context.now() + kNewTopicPollInterval, context.request().stop);
    if (!slept) co_return;
  }
}

bool may_describe(const HandlerContext& context, std::string_view topic) {
  return context.may(security::Operation::kDescribe, security::topic(topic));
}

bool may_create_topic(const HandlerContext& context, std::string_view name) {
  return context.may(security::Operation::kCreate, security::kCluster) || context.may(security::Operation::kCreate, security::topic(name));
}

TopicAnswer unknown(const HandlerContext& context, const MetadataRequest& request, std::optional<std::string> name, Uuid id, ErrorCode error) {
  TopicAnswer answer;
  // A name is allowed or not whether its topic is there or not. Who is refused is not told what else is.
  const bool tells_operations = request.include_topic_authorized_operations && error != ErrorCode::kTopicAuthorizationFailed;
  if (name && tells_operations) answer.topic_authorized_operations = context.operations(security::topic(*name));
  answer.name = std::move(name);
  answer.topic_id = id;
  answer.error_code = error;
  return answer;
}

Task<TopicAnswer> answer_topic(HandlerContext& context, const MetadataRequest& request, const MetadataRequest::MetadataRequestTopic& wanted,
                               bool may_create) {
  // Java's client sends an empty name beside an id.
  const bool by_id = !wanted.name || (wanted.name->empty() && !wanted.topic_id.is_zero());
  if (context.version() < kFirstVersionByTopicId && (by_id || !wanted.topic_id.is_zero())) {
    co_return unknown(context, request, wanted.name.value_or(""), wanted.topic_id, ErrorCode::kInvalidRequest);
  }
  const metadata::Topic* topic = by_id ? context.image().topic(wanted.topic_id) : context.image().topic(*wanted.name);
  // A hidden topic is told like one that does not exist, and by its id without its name.
  if (!by_id && !may_describe(context, *wanted.name)) {
    co_return unknown(context, request, wanted.name, kZeroUuid, ErrorCode::kTopicAuthorizationFailed);
  }
  if (by_id && topic != nullptr && !may_describe(context, topic->name)) {
    co_return unknown(context, request, std::nullopt, wanted.topic_id, ErrorCode::kTopicAuthorizationFailed);
  }
  if (topic != nullptr) co_return describe(context, request, *topic);
  if (by_id) co_return unknown(context, request, std::nullopt, wanted.topic_id, ErrorCode::kUnknownTopicId);
  if (!is_topic_name(*wanted.name)) co_return unknown(context, request, wanted.name, kZeroUuid, ErrorCode::kInvalidTopicException);
  ErrorCode error = ErrorCode::kUnknownTopicOrPartition;
  if (may_create && !may_create_topic(context, *wanted.name)) {
    error = ErrorCode::kTopicAuthorizationFailed;
  } else if (may_create) {
    error = co_await create_automatically(context, *wanted.name);
  }
  if (error == ErrorCode::kNone && context.request().session->is_assigning) {
    co_await wait_for_new_topic(context, *wanted.name);
    topic = context.image().topic(*wanted.name);
    if (topic != nullptr) co_return describe(context, request, *topic);
    error = ErrorCode::kLeaderNotAvailable;  // the leader retries, whereas it would assign nothing of an unknown topic
  }
  if (error == ErrorCode::kNone) error = ErrorCode::kUnknownTopicOrPartition;
  co_return unknown(context, request, wanted.name, kZeroUuid, error);
}

void add_brokers(const HandlerContext& context, bool lists_fenced, MetadataResponse& response) {
  for (const auto& [id, broker] : context.image().brokers) {
    const metadata::Endpoint* endpoint = broker->fenced && !lists_fenced ? nullptr : context.endpoint_of(broker.get());
    if (endpoint == nullptr) continue;
    response.brokers.push_back({.node_id = id, .host = endpoint->host, .port = endpoint->port, .rack = broker->rack});
  }
}

}  // namespace

Task<MetadataResponse> metadata(HandlerContext& context, const MetadataRequest& request) {
  MetadataResponse response;
  response.cluster_id = context.services().options.cluster_id;
  response.controller_id = context.self();
  add_brokers(context, false, response);
  // After an empty list, librdkafka can lose all addresses until it is restarted (its issue 5301).
  if (response.brokers.empty()) add_brokers(context, true, response);
  const bool wants_all = !request.topics || (context.version() == 0 && request.topics->empty());
  if (wants_all) {
    for (const auto& [name, topic] : context.image().topics_by_name) {
      if (may_describe(context, name)) response.topics.push_back(describe(context, request, *topic));
    }
  } else {
    const bool may_create = (context.version() < kFirstVersionWithAutoCreateFlag || request.allow_auto_topic_creation) &&
                            effective_broker_number(context.config(), "auto.create.topics.enable") != 0;
    std::set<std::pair<std::optional<std::string>, Uuid>> answered;
    for (const auto& wanted : *request.topics) {
      if (!answered.emplace(wanted.name, wanted.topic_id).second) continue;
      TopicAnswer answer = co_await answer_topic(context, request, wanted, may_create);
      response.topics.push_back(std::move(answer));
    }
  }
  if (request.include_cluster_authorized_operations) response.cluster_authorized_operations = cluster_operations(context);
  co_return response;
}

}  // namespace weir::server
