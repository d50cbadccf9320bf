// What guards share: taking items out of a request, and answers that say why.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/server/context.h"

namespace weir::server::access {

using security::Operation;

inline constexpr ErrorCode kNoTopic = ErrorCode::kTopicAuthorizationFailed;
inline constexpr ErrorCode kNoGroup = ErrorCode::kGroupAuthorizationFailed;
inline constexpr ErrorCode kNoCluster = ErrorCode::kClusterAuthorizationFailed;
inline constexpr ErrorCode kNoTransaction = ErrorCode::kTransactionalIdAuthorizationFailed;

constexpr std::string_view sentence_of_refusal(ErrorCode code) {
  switch (code) {
    case kNoTopic: return "Topic authorization failed.";
    case kNoGroup: return "Group authorization failed.";
    case kNoTransaction: return "Transactional Id authorization failed.";
    default: return "Cluster authorization failed.";
  }
}

// The code, and Kafka's sentence where the answer has a place for one.
template <typename Answer>
void refuse(Answer& answer, ErrorCode code) {
  answer.error_code = code;
  if constexpr (requires { answer.error_message; }) answer.error_message = std::string(sentence_of_refusal(code));
}

// Moves out what `may` says no to, and gives each to `answer`.
template <typename Item, typename May, typename Answer>
void take_out(std::vector<Item>& items, const May& may, const Answer& answer) {
  std::erase_if(items, [&](const Item& item) {
    if (may(item)) return false;
    answer(item);
    return true;
  });
}

// The right to the whole cluster; else `refused` says that it is missing.
template <typename Response>
bool need_cluster(const HandlerContext& context, Operation operation, Response& refused) {
  if (context.may(operation, security::kCluster)) return true;
  refuse(refused, kNoCluster);
  return false;
}

// By name, or by id where the request has one; false for a topic that is known and hidden. One that does not exist by its id is
// the handler's to answer.
inline bool may_topic(const HandlerContext& context, Operation operation, std::string_view name, Uuid id) {
  if (id.is_zero()) return context.may(operation, security::topic(name));
  const metadata::Topic* const topic = context.image().topic(id);
  return topic == nullptr || context.may(operation, security::topic(topic->name));
}

}  // namespace weir::server::access
