#include "weir/metadata/acl_filter.h"

#include <type_traits>

#include "weir/protocol/delete_acls.h"
#include "weir/protocol/describe_acls.h"

namespace weir::metadata {
namespace {

constexpr std::string_view kWildcardName = "*";
constexpr int8_t kAclUnknown = 0;

bool fits_number(int8_t wanted, int8_t value) { return wanted == kAclAny || wanted == value; }
bool fits_text(const std::optional<std::string>& wanted, const std::string& value) { return !wanted || *wanted == value; }

bool fits_pattern(const AclFilter& filter, const Acl& acl) {
  if (filter.pattern_type == kPatternMatch && filter.name) {
    if (acl.pattern_type == kPatternPrefixed) return filter.name->starts_with(acl.resource_name);
    return acl.resource_name == *filter.name || acl.resource_name == kWildcardName;
  }
  const bool is_any = filter.pattern_type == kAclAny || filter.pattern_type == kPatternMatch;
  return (is_any || filter.pattern_type == acl.pattern_type) && fits_text(filter.name, acl.resource_name);
}

}  // namespace

bool AclFilter::matches(const Acl& acl) const {
  return fits_number(resource_type, acl.resource_type) && fits_number(operation, acl.operation) &&
         fits_number(permission_type, acl.permission_type) && fits_text(principal, acl.principal) && fits_text(host, acl.host) &&
         fits_pattern(*this, acl);
}

template <typename Request>
Result<AclFilter> acl_filter_of(const Request& request) {
  // DescribeAcls accepts values that this version does not know; they match nothing.
  constexpr bool kIsDescribe = std::is_same_v<Request, protocol::DescribeAclsRequest>;
  const auto is_known = [](int8_t number, int8_t max) {
    return kIsDescribe ? number != kAclUnknown : number >= kAclAny && number <= max;
  };
  if (!is_known(request.resource_type_filter, kAclTypeMax) || !is_known(request.pattern_type_filter, kPatternPrefixed)) {
    return fail(ErrorCode::kInvalidRequest, "Unknown patternFilter.");
  }
  if (!is_known(request.operation, kAclOperationMax) || !is_known(request.permission_type, kAclAllow)) {
    return fail(ErrorCode::kInvalidRequest, "Unknown entryFilter.");
  }
  return AclFilter{.resource_type = request.resource_type_filter,
                   .name = request.resource_name_filter,
                   .pattern_type = request.pattern_type_filter,
                   .principal = request.principal_filter,
                   .host = request.host_filter,
                   .operation = request.operation,
                   .permission_type = request.permission_type};
}

template Result<AclFilter> acl_filter_of(const protocol::DescribeAclsRequest& request);
template Result<AclFilter> acl_filter_of(const protocol::DeleteAclsRequest::DeleteAclsFilter& request);

}  // namespace weir::metadata
