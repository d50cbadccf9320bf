// Authenticates and authorizes HTTP and SQL users with the broker's credentials and ACLs.
//
// Owner: Node. The component opens after the broker and is usable after open().
//
// Shard: runs on the broker shard.
#pragma once

#include <optional>

#include "weir/auth/access_control.h"
#include "weir/node/auth/service_credentials.h"
#include "weir/node/broker.h"
#include "weir/node/component.h"
#include "weir/node/node_context.h"

namespace weir::node {

// Returns the token validator for HTTP and SQL. It is taken from a Kafka client listener that accepts only signed tokens, and is
// null if no such listener exists.
auth::BearerTokenValidator* service_token_validator(const std::vector<server::ListenerOptions>& listeners);

class BrokerAccessControl final : public Component, public auth::AccessControl {
 public:
  BrokerAccessControl(const NodeContext& context, const Broker& broker) : context_(context), broker_(broker) {}

  Task<Result<void>> open() override;
  Task<Result<void>> serve() override;
  Task<Result<void>> stop() override { co_return Result<void>(); }

  bool requires_authentication() const override { return context_.options.doors.asks; }
  const auth::Credentials& credentials() const override;
  auth::BearerTokenValidator* provider() const override;
  std::optional<Uuid> user_id(std::string_view user) const override;
  bool is_allowed(const auth::Caller& caller, auth::Permission permission, std::string_view topic) const override;
  bool is_allowed_by(const auth::Caller& caller, auth::Permission permission, std::string_view topic,
                     std::span<const std::string> privileges) const override;
  bool is_allowed_on_cluster(const auth::Caller& caller, auth::Permission permission) const override;
  auth::RoleDirectory roles_of(const auth::Caller& caller) const override;
  std::vector<std::string> groups_with_roles(const auth::Principal& principal) const override;
  void audit_login(const auth::Caller& caller, std::string_view protocol, bool succeeded) const override;
  void audit_change(const auth::Caller& caller, std::string action, std::string target, std::string error) const override;
  runtime::Task<Result<void>> begin_change(auth::Caller caller, std::string action, std::string target) const override;
  runtime::Task<void> end_change(auth::Caller caller, std::string action, std::string target, std::string error) const override;

 private:
  security::AuditEntry entry_of(const auth::Caller& caller, std::string action, std::string target, std::string outcome) const;
  bool is_allowed_on(const auth::Caller& caller, auth::Permission permission, const security::Resource& resource,
                     std::span<const std::string> privileges = {}) const;

  const NodeContext& context_;
  const Broker& broker_;
  std::optional<ServiceCredentials> credentials_;  // set if a Kafka listener uses SASL
};

}  // namespace weir::node
