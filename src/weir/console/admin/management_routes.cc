#include "weir/console/admin/management_routes.h"

#include <fmt/format.h>

#include "weir/base/node_state_topics.h"
#include "weir/console/admin/management_call.h"
#include "weir/http/json_response.h"
#include "weir/http/peer.h"

namespace weir::console {
namespace {

constexpr Duration kManagementTimeout = 25s;
constexpr std::string_view kManagementBodyTypes[] = {"application/json"};
constexpr std::string_view kManagementNoBodyTypes[] = {"", "application/json"};

struct ManagementRoute {
  std::string_view method;
  std::string_view pattern;
  ManagementResult (*handler)(const ManagementCall* call);
  std::string_view arguments = {};  // the accepted names, separated by ", "

  bool has_body() const { return method == "POST" || method == "PATCH"; }
};

constexpr ManagementRoute kManagementRoutes[] = {
    {"POST", "/api/topics", post_topic, "name, partitions, replication_factor, config"},
    {"DELETE", "/api/topics/{name}", delete_topic},
    {"GET", "/api/topics/{name}/config", get_topic_config},
    {"PATCH", "/api/topics/{name}/config", patch_topic_config, "config"},
    {"GET", "/api/topics/{name}/partitions", get_topic_partitions},
    {"POST", "/api/topics/{name}/partitions", post_topic_partitions, "count"},
    {"GET", "/api/topics/{name}/groups", get_topic_groups},
    {"DELETE", "/api/topics/{name}/records", delete_topic_records, "all, before_offset, before_time, partition"},
    {"GET", "/api/users", get_users},
    {"POST", "/api/users", post_user, "name, password, keep_acls"},
    {"PATCH", "/api/users/{name}", patch_user, "password, expire_tokens"},
    {"DELETE", "/api/users/{name}", delete_user},
    {"GET", "/api/acls", get_acls},
    {"POST", "/api/acls", post_acls, "permission, principal, host, operations, type, name, prefix"},
    {"DELETE", "/api/acls", delete_acl, "permission, principal, host, operation, type, name, prefix"},
    {"GET", "/api/quotas", get_quotas},
    {"PATCH", "/api/quotas", patch_quotas, "entity, quotas"},
    {"GET", "/api/audit", get_audit_entries, "user, search, failed, since, before, limit"},
};

Result<codec::JsonValue> management_arguments(const ManagementRoute& route, const http::Request& request) {
  codec::JsonValue arguments;
  arguments.kind = codec::JsonValue::Kind::kObject;
  if (route.has_body()) {
    // The parser's message could quote a password.
    Result<codec::JsonValue> body = codec::parse_json(request.body);
    if (!body || body->kind != arguments.kind) return fail(ErrorCode::kInvalidArgument, "the request body must be a JSON object");
    if (!request.parameters.empty())
      return fail(ErrorCode::kInvalidArgument, "query parameters are not supported; send the arguments in the request body");
    arguments = std::move(*body);
  } else if (request.method == "DELETE" && !request.body.empty()) {
    return fail(ErrorCode::kInvalidArgument, "a request body is not supported; send the arguments as query parameters");
  }
  for (const http::Field& parameter : request.parameters) {
    codec::JsonField& field = arguments.fields.emplace_back();
    field.name = parameter.name;
    field.value.kind = codec::JsonValue::Kind::kText;
    field.value.text = parameter.value;
  }
  const std::string accepted = fmt::format(" {},", route.arguments);
  for (const codec::JsonField& field : arguments.fields) {
    if (!field.name.empty() && !field.name.contains(',') && accepted.contains(" " + field.name + ",")) continue;
    return fail(ErrorCode::kInvalidArgument, fmt::format("unknown argument \"{}\"; supported arguments: {}", field.name,
                                                         route.arguments.empty() ? "none" : route.arguments));
  }
  return arguments;
}

// Without logins every caller acts as the node, so the brokers cannot tell the owner from other accounts.
bool changes_node_state(const ManagementRoute& route, const ManagementCall& call) {
  if (route.method == "GET" || !route.pattern.starts_with("/api/topics")) return false;
  return is_node_state_topic(route.handler == post_topic ? call.text("name").value_or("") : call.request.path_value("name"));
}

http::Response management_error(const Error& error) {
  http::Response response = http::json_error(error);
  using enum ErrorCode;
  switch (error.code()) {
    case kInvalidReplicationFactor:
    case kInvalidReplicaAssignment:
    case kOffsetOutOfRange:
    case kUnacceptableCredential: response.status = 400; break;
    case kPolicyViolation:
    case kReassignmentInProgress:
    case kTopicDeletionDisabled:
    case kSecurityDisabled: response.status = 409; break;
    case kUnsupportedVersion: response.status = 501; break;
    default: break;
  }
  return response;
}

}  // namespace

struct ManagementRoutes::Endpoint {
  runtime::Task<http::Response> handle(http::Request request) {
    Result<codec::JsonValue> arguments = management_arguments(route, request);
    if (!arguments) co_return management_error(arguments.error());
    const ManagementCall call{.cluster = cluster,
                              .request = request,
                              .arguments = std::move(*arguments),
                              .patience = {Deadline::at(cluster.environment().executor.now() + kManagementTimeout), {}}};
    if (changes_node_state(route, call) && !http::is_from_owner(request))
      co_return http::json_error(403, "the topic holds the state of SQL objects, which only the node's owner may change here");
    Result<std::string> json = co_await route.handler(&call);
    co_return json ? http::json_response(std::move(*json)) : management_error(json.error());
  }

  client::Cluster& cluster;
  const ManagementRoute& route;
};

ManagementRoutes::ManagementRoutes(client::Cluster& cluster, http::Router& router) {
  for (const ManagementRoute& route : kManagementRoutes) {
    Endpoint& endpoint = *endpoints_.emplace_back(std::make_unique<Endpoint>(Endpoint{cluster, route}));
    http::RouteOptions options{.content_types = kManagementNoBodyTypes};
    if (route.has_body()) options.content_types = kManagementBodyTypes;
    router.add(route.method, route.pattern, endpoint, &Endpoint::handle, options);
  }
}

ManagementRoutes::~ManagementRoutes() = default;

}  // namespace weir::console
