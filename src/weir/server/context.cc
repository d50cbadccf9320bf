#include "weir/server/context.h"

#include <algorithm>

#include "weir/metadata/topic_config.h"
#include "weir/server/access/owner_only.h"

namespace weir::server {

metadata::ConfigContext HandlerContext::config() const { return {image(), services_.static_config, self()}; }

namespace {

// `code`, but for a partition that other brokers have, perhaps since a moment ago: clients look for its leader then, where they
// may give up on one that does not exist.
ErrorCode absence_here(ErrorCode code, const metadata::Partition* partition, BrokerId self) {
  const bool is_elsewhere = partition != nullptr && std::ranges::find(partition->replicas, self) == partition->replicas.end();
  return code == ErrorCode::kUnknownTopicOrPartition && is_elsewhere ? ErrorCode::kNotLeaderOrFollower : code;
}

}  // namespace

Result<replication::PartitionRef> HandlerContext::partition(std::string_view topic, PartitionIndex index) const {
  replication::PartitionRef found = services_.partitions.find(topic, index);
  if (found) return found;
  const metadata::Topic* const known = image().topic(topic);
  const metadata::Partition* const state = known == nullptr ? nullptr : known->partition(index);
  return fail(absence_here(services_.partitions.absence(topic, index), state, self()));
}

Result<replication::PartitionRef> HandlerContext::partition(Uuid topic_id, PartitionIndex index) const {
  if (image().topic(topic_id) == nullptr) return fail(ErrorCode::kUnknownTopicId);
  replication::PartitionRef found = services_.partitions.find(topic_id, index);
  if (found) return found;
  return fail(absence_here(services_.partitions.absence(topic_id, index), image().partition(topic_id, index), self()));
}

Result<replication::PartitionRef> HandlerContext::appended_to(replication::PartitionId id, LeaderEpoch epoch) const {
  replication::PartitionRef found = services_.partitions.find(id.topic_id, id.index);
  if (!found || found->leader_epoch() < epoch) return fail(ErrorCode::kNotLeaderOrFollower);
  return found;
}

bool HandlerContext::may(security::Operation operation, const security::Resource& resource) const {
  const Session& session = *request_.session;
  if (session.is_this_node) return true;
  const bool is_reserved = access::is_reserved_for_owner(session, operation, resource);
  if (!is_reserved && services_.authorizer.may(session.principal, session.peer->host, operation, resource, session.groups)) return true;
  has_denial_ = true;
  if (services_.audit.is_enabled()) refusal_ = {operation, resource.type, std::string(resource.name)};
  return false;
}

bool HandlerContext::may_on_any(security::Operation operation, security::ResourceType type) const {
  const Session& session = *request_.session;
  if (session.is_this_node) return true;
  return services_.authorizer.may_on_any(session.principal, session.peer->host, operation, type, session.groups);
}

int32_t HandlerContext::operations(const security::Resource& resource) const {
  const Session& session = *request_.session;
  if (session.is_this_node) return static_cast<int32_t>(security::operations_of(resource.type));
  int32_t allowed = services_.authorizer.operations(session.principal, session.peer->host, resource, session.groups);
  for (int8_t number = security::kOperationMin; number <= security::kOperationMax; ++number) {
    if (access::is_reserved_for_owner(session, static_cast<security::Operation>(number), resource)) allowed &= ~(1 << number);
  }
  return allowed;
}

const metadata::Endpoint* HandlerContext::endpoint_of(const metadata::Broker* broker) const {
  if (broker == nullptr) return nullptr;
  const ListenerOptions& listener = *request_.session->listener;
  if (!listener.is_of_owner) return broker->endpoint(listener.name);
  if (broker->id == self()) return &services_.owner;
  // The owner's socket leads to this node alone: others are reached as by everybody.
  const auto& listeners = services_.options.listeners;
  const auto open = std::ranges::find_if(listeners, [](const auto& one) { return !one.is_of_owner && !one.serves_controller; });
  if (open != listeners.end()) return broker->endpoint(open->name);
  return broker->endpoints.empty() ? nullptr : &broker->endpoints.front();  // on a dedicated controller
}

}  // namespace weir::server
