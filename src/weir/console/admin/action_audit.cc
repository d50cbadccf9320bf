#include "weir/console/admin/action_audit.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/http/json_response.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

// These routes change nothing, or record their own statements.
constexpr std::string_view kUnauditedPaths[] = {"/sql",
                                                "/sql/load",
                                                "/api/query",
                                                "/api/describe",
                                                "/api/encode",
                                                "/api/dashboards/preview",
                                                "/api/dashboards/records",
                                                "/api/panel-alert"};
constexpr const char* kHttpAuditAction = "HTTP";

// The router decodes the path and this function does not, so an encoded path can only cause an additional entry.
bool is_audited_action(const http::Request& request) {
  if (request.method == "GET" || request.method == "HEAD") return false;
  // The session of a browser is valid only with this header.
  if (request.path().starts_with("/topics/")) return request.field("Weir-Login") != nullptr;
  if (request.method == "POST" && request.path().starts_with("/api/groups/") && request.path().ends_with("/reset-preview"))
    return false;
  return std::ranges::find(kUnauditedPaths, request.path()) == std::end(kUnauditedPaths);
}

std::string audit_outcome_of(int status) {
  if (status < 400) return "";
  return status == 403 ? "refused" : fmt::format("status {}", status);
}

}  // namespace

runtime::Task<http::Response> ActionAudit::handle(http::Request request) {
  if (is_audited_action(request) && router_.has_route_for(request)) return handle_action(std::move(request));
  return router_.handle(std::move(request));
}

runtime::Task<http::Response> ActionAudit::handle_action(http::Request request) {
  const std::string target = http::sanitize_utf8(request.method + " " + request.target);
  const std::string address = request.peer.host;
  const Result<void> recorded = co_await access_control_.begin_change(caller_, kHttpAuditAction, target);
  if (!recorded) co_return http::json_error(recorded.error());
  http::Response response = co_await router_.handle(std::move(request));
  if (!access_control_.requires_authentication()) env_.log.info("{} from {}: status {}", target, address, response.status);
  co_await access_control_.end_change(caller_, kHttpAuditAction, target, audit_outcome_of(response.status));
  co_return response;
}

}  // namespace weir::console
