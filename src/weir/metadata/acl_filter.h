// The ACL filters of DescribeAcls and DeleteAcls. KIP-140, 290.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "weir/base/error.h"
#include "weir/metadata/image.h"

namespace weir::metadata {

// Kafka's wire values for ACL fields.
inline constexpr int8_t kAclAny = 1;
inline constexpr int8_t kPatternMatch = 2;
inline constexpr int8_t kPatternLiteral = 3;
inline constexpr int8_t kPatternPrefixed = 4;
inline constexpr int8_t kAclDeny = 2;
inline constexpr int8_t kAclAllow = 3;
inline constexpr int8_t kAclCluster = 4;
inline constexpr int8_t kAclTypeMax = 7;
inline constexpr int8_t kAclOperationMax = 15;

struct AclFilter {
  int8_t resource_type = kAclAny;
  std::optional<std::string> name;  // nullopt matches every name
  int8_t pattern_type = kAclAny;    // kPatternMatch selects every ACL that applies to `name`
  std::optional<std::string> principal;
  std::optional<std::string> host;
  int8_t operation = kAclAny;
  int8_t permission_type = kAclAny;

  bool matches(const Acl& acl) const;
};

// Accepts a DescribeAcls request or a DeleteAcls filter. Errors: kInvalidRequest for an unknown enum value.
template <typename Request>
Result<AclFilter> acl_filter_of(const Request& request);

}  // namespace weir::metadata
