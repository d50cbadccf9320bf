#include "weir/node/auth/broker_access_control.h"

#include <algorithm>

#include "weir/base/internal_topics.h"
#include "weir/base/weir_topics.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/service.h"
#include "weir/server/context.h"

namespace weir::node {
namespace {

security::Operation operation_of(auth::Permission permission) {
  switch (permission) {
    case auth::Permission::kDescribe: return security::Operation::kDescribe;
    case auth::Permission::kRead: return security::Operation::kRead;
    case auth::Permission::kWrite: return security::Operation::kWrite;
    case auth::Permission::kCreate: return security::Operation::kCreate;
    case auth::Permission::kDelete: return security::Operation::kDelete;
    case auth::Permission::kAlter: return security::Operation::kAlter;
    case auth::Permission::kDescribeConfigs: return security::Operation::kDescribeConfigs;
    case auth::Permission::kAlterConfigs: return security::Operation::kAlterConfigs;
  }
  WEIR_ASSERT(false, static_cast<int>(permission));
  return security::Operation::kAll;
}

}  // namespace

// A listener that accepts unsigned tokens, or those of any issuer or audience, may be less exposed than HTTP and SQL are. A
// controller listener has no users.
auth::BearerTokenValidator* service_token_validator(const std::vector<server::ListenerOptions>& listeners) {
  auth::BearerTokenValidator* unverified = nullptr;
  for (const server::ListenerOptions& one : listeners) {
    if (one.bearer == nullptr || one.serves_controller || one.bearer_rules->accepts_unsecured) continue;
    if (!one.bearer_rules->issuer.empty() && !one.bearer_rules->audiences.empty()) return one.bearer;
    if (unverified == nullptr) unverified = one.bearer;
  }
  return unverified;
}

Task<Result<void>> BrokerAccessControl::open() {
  const auto& listeners = context_.options.server.listeners;
  const auto sasl_listener = std::ranges::find_if(listeners, [](const auto& one) { return !one.mechanisms.empty(); });
  if (sasl_listener != listeners.end()) credentials_.emplace(broker_.services().credentials, sasl_listener->plain_users);
  co_return Result<void>();
}

// The broker has loaded the cluster's users by now.
Task<Result<void>> BrokerAccessControl::serve() {
  if (!credentials_) co_return Result<void>();
  ConfiguredKeys mock_keys = credentials_->configured_mock_keys();
  if (mock_keys.empty()) co_return Result<void>();
  const auth::PlainUsers& users = credentials_->configured();
  credentials_->set_keys(co_await context_.environment.offload.run(
      context_.environment.executor, [&users, &mock_keys] { return derive_configured_keys(users, std::move(mock_keys)); }));
  co_return Result<void>();
}

const auth::Credentials& BrokerAccessControl::credentials() const {
  if (credentials_) return *credentials_;
  return broker_.services().credentials;
}

auth::BearerTokenValidator* BrokerAccessControl::provider() const {
  return service_token_validator(context_.options.server.listeners);
}

std::optional<Uuid> BrokerAccessControl::user_id(std::string_view user) const {
  const std::optional<Uuid> known = credentials().user_id(user);
  const auto accepts_tokens = [](const server::ListenerOptions& one) { return one.bearer_rules != nullptr; };
  const bool has_external_users =
      context_.options.doors.oidc != nullptr || std::ranges::any_of(context_.options.server.listeners, accepts_tokens);
  if (known || !has_external_users) return known;
  return auth::kExternalUserId;
}

bool BrokerAccessControl::is_allowed(const auth::Caller& caller, auth::Permission permission, std::string_view topic) const {
  return is_allowed_by(caller, permission, topic, {});
}

bool BrokerAccessControl::is_allowed_by(const auth::Caller& caller, auth::Permission permission, std::string_view topic,
                                        std::span<const std::string> privileges) const {
  // SQL writes to topics as the node, which may write to internal topics. Users must not inherit that permission.
  const bool reads = permission == auth::Permission::kRead || permission == auth::Permission::kDescribe ||
                     permission == auth::Permission::kDescribeConfigs;
  const bool is_reserved = is_internal_topic(topic) || is_written_by_nodes(topic) || is_sql_state_topic(topic);
  if (requires_authentication() && !reads && !caller.is_owner && is_reserved) return false;
  // CREATE on the cluster allows creating any topic.
  return is_allowed_on(caller, permission, security::topic(topic), privileges) ||
         (permission == auth::Permission::kCreate && is_allowed_on(caller, permission, security::kCluster));
}

bool BrokerAccessControl::is_allowed_on_cluster(const auth::Caller& caller, auth::Permission permission) const {
  return is_allowed_on(caller, permission, security::kCluster);
}

auth::RoleDirectory BrokerAccessControl::roles_of(const auth::Caller& caller) const {
  const server::Services& services = broker_.services();
  const security::Memberships& memberships = services.authorizer.memberships();
  const metadata::ImageRef image = services.metadata.image();
  std::vector<BrokerId> voters{image->controller_id};
  for (const raft::Voter& voter : services.metadata.quorum().describe().voter_set) voters.push_back(voter.id);
  return {.all = memberships.roles(),
          .own = memberships.roles_of(caller.principal.text(), caller.principal.groups),
          .is_supported = metadata::do_others_support_roles(*image, voters, services.options.node_id),
          .allows_without_acl = services.authorizer.allows_without_acl()};
}

std::vector<std::string> BrokerAccessControl::groups_with_roles(const auth::Principal& principal) const {
  return broker_.services().authorizer.memberships().groups_with_roles(principal.groups);
}

// The name of a failed login is not recorded, because users sometimes type a password in its place.
void BrokerAccessControl::audit_login(const auth::Caller& caller, std::string_view protocol, bool succeeded) const {
  broker_.services().audit.aggregate({.at = context_.environment.clock.wall_ms(),
                                      .principal = succeeded ? caller.principal.text() : "",
                                      .address = caller.host,
                                      .action = "login",
                                      .resource = std::string(protocol),
                                      .outcome = succeeded ? "" : "refused"});
}

security::AuditEntry BrokerAccessControl::entry_of(const auth::Caller& caller, std::string action, std::string target,
                                                   std::string outcome) const {
  return {.at = context_.environment.clock.wall_ms(),
          .principal = caller.is_owner ? "owner" : caller.principal.text(),
          .address = caller.is_owner ? "" : caller.host,
          .action = std::move(action),
          .resource = std::move(target),
          .outcome = std::move(outcome)};
}

void BrokerAccessControl::audit_change(const auth::Caller& caller, std::string action, std::string target,
                                       std::string error) const {
  broker_.services().audit.append(entry_of(caller, std::move(action), std::move(target), std::move(error)));
}

runtime::Task<Result<void>> BrokerAccessControl::begin_change(auth::Caller caller, std::string action, std::string target) const {
  security::AuditTrail& trail = broker_.services().audit;
  if (!trail.is_required()) co_return Result<void>();
  const std::string error(name_of(ErrorCode::kPolicyViolation));
  const bool is_unwritable = trail.is_unwritable();  // rejections are then only counted
  if (is_unwritable) {
    trail.aggregate(entry_of(caller, action, "", error));
  } else {
    trail.append(entry_of(caller, action, target, security::AuditTrail::kIntentOutcome));
  }
  const Result<void> stored = co_await trail.flush(context_.environment.executor, context_.abort_source.token());
  if (stored) co_return stored;
  if (!is_unwritable) trail.append(entry_of(caller, std::move(action), std::move(target), error));
  co_return fail(ErrorCode::kUnavailable, stored.error().message());
}

runtime::Task<void> BrokerAccessControl::end_change(auth::Caller caller, std::string action, std::string target,
                                                    std::string error) const {
  audit_change(caller, std::move(action), std::move(target), std::move(error));
  security::AuditTrail& trail = broker_.services().audit;
  if (trail.is_required()) (void)co_await trail.flush(context_.environment.executor, context_.abort_source.token());
}

bool BrokerAccessControl::is_allowed_on(const auth::Caller& caller, auth::Permission permission,
                                        const security::Resource& resource, std::span<const std::string> privileges) const {
  if (!requires_authentication() || caller.is_owner) return true;
  const security::Authorizer& authorizer = broker_.services().authorizer;
  return !authorizer.is_enabled() || authorizer.may(caller.principal.text(), caller.host, operation_of(permission), resource,
                                                    caller.principal.groups, privileges);
}

}  // namespace weir::node
