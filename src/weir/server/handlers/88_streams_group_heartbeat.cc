// StreamsGroupHeartbeat 0-1: joins a streams group, reports the member's state, or leaves (KIP-1071;
// coordinator/group/streams/machine.h).
// - INVALID_REQUEST and STREAMS_INVALID_TOPOLOGY carry a message. UNSUPPORTED_VERSION until streams.version is finalized.
// - The application's internal topics are created here if it has CREATE on them. They are reported as missing until they exist.
#include <algorithm>

#include "weir/protocol/streams_group_heartbeat.h"

#include <fmt/ranges.h>

#include "weir/coordinator/group_coordinator.h"
#include "weir/protocol/create_topics.h"
#include "weir/server/access/owner_only.h"
#include "weir/server/audit/audited.h"
#include "weir/server/error_message.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

using StreamsResponse = protocol::StreamsGroupHeartbeatResponse;
using coordinator::streams::InternalTopic;
using coordinator::streams::Status;

constexpr Duration kTopicCreationTimeout = 5s;
constexpr size_t kErrorsShown = 3;

Task<protocol::CreateTopicsResponse> forward_internal_topics(HandlerContext& context,
                                                             const protocol::CreateTopicsRequest& request) {
  const rpc::Patience patience{Deadline::at(context.now() + kTopicCreationTimeout), {}};
  auto made = co_await context.services().metadata.send(request, patience);
  if (made) co_return std::move(*made);
  protocol::CreateTopicsResponse failed;
  reject_all(request, failed, made.error());
  co_return failed;
}

// Returns one error message for each topic that could not be created.
Task<std::vector<std::string>> create_internal_topics(HandlerContext& context, const std::vector<InternalTopic>& missing) {
  protocol::CreateTopicsRequest request;
  for (const InternalTopic& one : missing) {
    auto& topic = request.topics.emplace_back();
    topic.name = one.name;
    topic.num_partitions = one.partitions;
    topic.replication_factor = one.replicas == 0 ? static_cast<int16_t>(-1) : one.replicas;
    for (const auto& [name, value] : one.configs) topic.configs.push_back({.name = name, .value = value});
  }
  std::vector<std::string> errors;
  const protocol::CreateTopicsResponse made = co_await audit::audited(context, request, &forward_internal_topics);
  for (const auto& topic : made.topics) {
    if (topic.error_code == ErrorCode::kNone || topic.error_code == ErrorCode::kTopicAlreadyExists) continue;
    errors.push_back(fmt::format("{} ({})", topic.name, Error(topic.error_code, topic.error_message.value_or("")).describe()));
  }
  co_return errors;
}

// The topics on which the member lacks CREATE. If any does, no topic is created.
std::vector<std::string> unauthorized_topics(const HandlerContext& context, const std::vector<InternalTopic>& missing) {
  std::vector<std::string> names;
  const bool may_all = context.may(security::Operation::kCreate, security::kCluster);
  for (const InternalTopic& one : missing) {
    const security::Resource topic = security::topic(one.name);
    if (may_all && !access::is_reserved_for_owner(*context.request().session, security::Operation::kCreate, topic)) continue;
    if (!context.may(security::Operation::kCreate, topic)) names.push_back(one.name);
  }
  return names;
}

void report_unauthorized_topics(StreamsResponse& response, const std::vector<std::string>& names) {
  const std::string message = fmt::format("Unauthorized to CREATE on topics {}.", fmt::join(names, ", "));
  std::vector<StreamsResponse::Status>& all = response.status ? *response.status : response.status.emplace();
  const auto found =
      std::ranges::find(all, static_cast<int8_t>(Status::kMissingInternalTopics), &StreamsResponse::Status::status_code);
  if (found != all.end()) {
    found->status_detail += "; " + message;
  } else {
    all.push_back({.status_code = static_cast<int8_t>(Status::kMissingInternalTopics), .status_detail = message});
  }
}

void report_creation_errors(StreamsResponse& response, std::vector<std::string> errors) {
  if (errors.empty() || !response.status) return;
  const size_t more = errors.size() > kErrorsShown ? errors.size() - kErrorsShown : 0;
  errors.resize(errors.size() - more);
  const std::string rest = more == 0 ? "" : fmt::format(" and {} more", more);
  for (StreamsResponse::Status& status : *response.status) {
    if (status.status_code != static_cast<int8_t>(Status::kMissingInternalTopics)) continue;
    status.status_detail += fmt::format("; Creation failed: {}{}.", fmt::join(errors, ", "), rest);
  }
}

}  // namespace

Task<StreamsResponse> streams_group_heartbeat(HandlerContext& context, const protocol::StreamsGroupHeartbeatRequest& request) {
  coordinator::GroupCoordinator& groups = context.services().groups;
  if (!groups.group_context().is_streams_enabled())
    co_return error_response<StreamsResponse>(Error(ErrorCode::kUnsupportedVersion));
  if (const Result<void> checked = coordinator::streams::check(request); !checked)
    co_return error_response<StreamsResponse>(checked.error());
  coordinator::streams::Decision decision =
      co_await groups.streams_groups().heartbeat({.request = request,
                                                  .client_id = context.request().client_id.value_or(""),
                                                  .client_host = "/" + context.request().session->peer->host,
                                                  .version = context.version()});
  if (const std::vector<std::string> forbidden = unauthorized_topics(context, decision.missing); !forbidden.empty()) {
    report_unauthorized_topics(decision.response, forbidden);
  } else if (!decision.missing.empty()) {
    report_creation_errors(decision.response, co_await create_internal_topics(context, decision.missing));
  }
  co_return std::move(decision.response);
}

}  // namespace weir::server
