// Kafka's ACL operations, resource types and pattern types, with their wire values.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace weir::security {

enum class Operation : int8_t {
  kAny = 1,
  kAll = 2,
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,
  kClusterAction = 9,
  kDescribeConfigs = 10,
  kAlterConfigs = 11,
  kIdempotentWrite = 12,
  kCreateTokens = 13,
  kDescribeTokens = 14,
  kTwoPhaseCommit = 15,
};
inline constexpr int8_t kOperationMin = 2;  // the lowest operation that an ACL can contain
inline constexpr int8_t kOperationMax = 15;

enum class ResourceType : int8_t {
  kAny = 1,
  kTopic = 2,
  kGroup = 3,
  kCluster = 4,
  kTransactionalId = 5,
  kDelegationToken = 6,
  kUser = 7
};
inline constexpr int8_t kResourceTypeMax = 7;

enum class PatternType : int8_t { kAny = 1, kMatch = 2, kLiteral = 3, kPrefixed = 4 };
enum class Permission : int8_t { kAny = 1, kDeny = 2, kAllow = 3 };

inline constexpr std::string_view kClusterName = "kafka-cluster";
inline constexpr std::string_view kWildcard = "*";  // matches any literal resource name or any host
inline constexpr std::string_view kWildcardPrincipal = "User:*";

struct Resource {
  ResourceType type;
  std::string_view name;
};
inline Resource topic(std::string_view name) { return {ResourceType::kTopic, name}; }
inline Resource group(std::string_view name) { return {ResourceType::kGroup, name}; }
inline Resource transactional_id(std::string_view name) { return {ResourceType::kTransactionalId, name}; }
inline constexpr Resource kCluster{ResourceType::kCluster, kClusterName};

// The names that kafka-acls.sh prints, such as "DescribeConfigs" and "TransactionalId". Empty for an unknown value.
std::string_view name_of(Operation operation);
std::string_view name_of(ResourceType type);
// Parse the names returned by name_of(), ignoring case, "_" and "-".
std::optional<Operation> parse_operation(std::string_view name);
std::optional<ResourceType> parse_resource_type(std::string_view name);

// The operations that are valid for a resource type, as bits 1 << operation.
uint32_t operations_of(ResourceType type);

}  // namespace weir::security
