// DescribeClientQuotas 0-1: returns the quotas of the entities that match every component of the filter.
// - A component matches an exact name, the default, or any entity of its type. A strict filter excludes entities with other
//   types.
// - INVALID_REQUEST for a malformed filter; UNSUPPORTED_VERSION for an unknown entity type.
#include <algorithm>

#include "weir/protocol/describe_client_quotas.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

using protocol::DescribeClientQuotasRequest;
using protocol::DescribeClientQuotasResponse;
using Component = DescribeClientQuotasRequest::ComponentData;

enum MatchType : int8_t { kMatchExact = 0, kMatchDefault = 1, kMatchSpecified = 2 };

Result<void> check_filter(const DescribeClientQuotasRequest& request) {
  bool has_ip = false;
  for (auto component = request.components.begin(); component != request.components.end(); ++component) {
    const std::string& type = component->entity_type;
    if (type.empty()) return fail(ErrorCode::kInvalidRequest, "the entity type must not be empty");
    if (std::any_of(request.components.begin(), component, [&](const Component& before) { return before.entity_type == type; })) {
      return fail(ErrorCode::kInvalidRequest, fmt::format("duplicate entity type {} in the filter", type));
    }
    if (type != metadata::kQuotaUser && type != metadata::kQuotaClientId && type != metadata::kQuotaIp) {
      return fail(ErrorCode::kUnsupportedVersion, fmt::format("unsupported entity type {}", type));
    }
    if (component->match_type < kMatchExact || component->match_type > kMatchSpecified) {
      return fail(ErrorCode::kInvalidRequest, fmt::format("unknown match type {}", component->match_type));
    }
    if (component->match.has_value() != (component->match_type == kMatchExact)) {
      return fail(ErrorCode::kInvalidRequest, "a name is required for an exact match and not allowed for other match types");
    }
    has_ip = has_ip || type == metadata::kQuotaIp;
  }
  if (has_ip && request.components.size() > 1)
    return fail(ErrorCode::kInvalidRequest, "ip cannot be combined with user or client-id");
  return {};
}

bool fits_filter(const metadata::QuotaEntity& entity, const DescribeClientQuotasRequest& request) {
  if (request.strict && entity.size() != request.components.size()) return false;
  return std::ranges::all_of(request.components, [&](const Component& component) {
    const auto part = std::ranges::find(entity, component.entity_type, &metadata::QuotaEntityPart::type);
    return part != entity.end() && (component.match_type == kMatchSpecified || part->name == component.match);
  });
}

}  // namespace

Task<DescribeClientQuotasResponse> describe_client_quotas(HandlerContext& context, const DescribeClientQuotasRequest& request) {
  DescribeClientQuotasResponse response;
  if (const Result<void> sound = check_filter(request); !sound) {
    response.error_code = sound.error().code();
    response.error_message = sound.error().message();
    response.entries.reset();
    co_return response;
  }
  response.entries.emplace();
  for (const auto& [entity, quotas] : context.image().quotas) {
    if (!fits_filter(entity, request)) continue;
    auto& entry = response.entries->emplace_back();
    for (const auto& [type, name] : entity) entry.entity.push_back({type, name});
    for (const auto& [key, value] : quotas) entry.values.push_back({key, value});
  }
  co_return response;
}

}  // namespace weir::server
