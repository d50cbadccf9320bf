#include "weir/security/operation.h"

#include <iterator>

#include "weir/base/text.h"

namespace weir::security {
namespace {

constexpr std::string_view kOperationNames[] = {"",
                                                "Any",
                                                "All",
                                                "Read",
                                                "Write",
                                                "Create",
                                                "Delete",
                                                "Alter",
                                                "Describe",
                                                "ClusterAction",
                                                "DescribeConfigs",
                                                "AlterConfigs",
                                                "IdempotentWrite",
                                                "CreateTokens",
                                                "DescribeTokens",
                                                "TwoPhaseCommit"};
constexpr std::string_view kTypeNames[] = {"", "Any", "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};

std::string plain_letters(std::string_view text) {
  std::string result;
  for (const char c : text) {
    if (c != '_' && c != '-') result += ascii_lower(c);
  }
  return result;
}

template <typename Value, size_t kSize>
std::optional<Value> find_name(const std::string_view (&names)[kSize], std::string_view name) {
  const std::string wanted = plain_letters(name);
  for (size_t i = 1; i < kSize; ++i) {
    if (plain_letters(names[i]) == wanted) return static_cast<Value>(i);
  }
  return std::nullopt;
}

template <typename... Operations>
constexpr uint32_t bits(Operations... operations) {
  return ((1U << static_cast<unsigned>(operations)) | ...);
}

}  // namespace

std::string_view name_of(Operation operation) {
  const auto number = static_cast<size_t>(operation);
  return number < std::size(kOperationNames) ? kOperationNames[number] : "";
}

std::string_view name_of(ResourceType type) {
  const auto number = static_cast<size_t>(type);
  return number < std::size(kTypeNames) ? kTypeNames[number] : "";
}

std::optional<Operation> parse_operation(std::string_view name) { return find_name<Operation>(kOperationNames, name); }
std::optional<ResourceType> parse_resource_type(std::string_view name) { return find_name<ResourceType>(kTypeNames, name); }

uint32_t operations_of(ResourceType type) {
  using enum Operation;
  switch (type) {
    case ResourceType::kTopic: return bits(kRead, kWrite, kCreate, kDelete, kAlter, kDescribe, kDescribeConfigs, kAlterConfigs);
    case ResourceType::kGroup: return bits(kRead, kDelete, kDescribe, kDescribeConfigs, kAlterConfigs);
    case ResourceType::kCluster:
      return bits(kCreate, kAlter, kDescribe, kClusterAction, kDescribeConfigs, kAlterConfigs, kIdempotentWrite);
    case ResourceType::kTransactionalId: return bits(kDescribe, kWrite, kTwoPhaseCommit);
    case ResourceType::kDelegationToken: return bits(kDescribe);
    case ResourceType::kUser: return bits(kCreateTokens, kDescribeTokens);
    case ResourceType::kAny: return 0;
  }
  return 0;
}

}  // namespace weir::security
