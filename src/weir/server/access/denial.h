// Helpers shared by the guards: removing unauthorized items from a request, and building the errors for them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/server/context.h"

namespace weir::server::access {

using security::Operation;

inline constexpr ErrorCode kTopicDenied = ErrorCode::kTopicAuthorizationFailed;
inline constexpr ErrorCode kGroupDenied = ErrorCode::kGroupAuthorizationFailed;
inline constexpr ErrorCode kClusterDenied = ErrorCode::kClusterAuthorizationFailed;
inline constexpr ErrorCode kTransactionalIdDenied = ErrorCode::kTransactionalIdAuthorizationFailed;

constexpr std::string_view denial_message(ErrorCode code) {
  switch (code) {
    case kTopicDenied: return "Topic authorization failed.";
    case kGroupDenied: return "Group authorization failed.";
    case kTransactionalIdDenied: return "Transactional Id authorization failed.";
    default: return "Cluster authorization failed.";
  }
}

// Sets the error code, and Kafka's message if the entry has a field for one.
template <typename Entry>
void deny(Entry& entry, ErrorCode code) {
  entry.error_code = code;
  if constexpr (requires { entry.error_message; }) entry.error_message = std::string(denial_message(code));
}

// Removes the items that are not allowed and passes each to `report`.
template <typename Item, typename IsAllowed, typename Report>
void remove_denied(std::vector<Item>& items, const IsAllowed& is_allowed, const Report& report) {
  std::erase_if(items, [&](const Item& item) {
    if (is_allowed(item)) return false;
    report(item);
    return true;
  });
}

// Adds a result with an error for each partition of `topic`.
template <typename Topic, typename Results>
void deny_partitions(const Topic& topic, ErrorCode code, Results& results) {
  auto& result = results.emplace_back();
  result.name = topic.name;
  if constexpr (requires { result.topic_id = topic.topic_id; }) result.topic_id = topic.topic_id;
  for (const auto& partition : topic.partitions)
    result.partitions.push_back({.partition_index = partition.partition_index, .error_code = code});
}

// Checks `operation` on the cluster resource. If it is denied, sets the error in `denied`.
template <typename Response>
bool require_cluster(const HandlerContext& context, Operation operation, Response& denied) {
  if (context.may(operation, security::kCluster)) return true;
  deny(denied, kClusterDenied);
  return false;
}

// Checks a topic by ID if the request has one, otherwise by name. An unknown ID passes; the handler reports it.
inline bool is_topic_allowed(const HandlerContext& context, Operation operation, std::string_view name, Uuid id) {
  if (id.is_zero()) return context.may(operation, security::topic(name));
  const metadata::Topic* const topic = context.image().topic(id);
  return topic == nullptr || context.may(operation, security::topic(topic->name));
}

}  // namespace weir::server::access
