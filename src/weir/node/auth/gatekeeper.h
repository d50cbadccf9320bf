// Who may come through the doors for HTTP and SQL, and what he may there: what the broker's own rules and passwords say.
//
// Owner    Node, behind the broker. Shard    the broker's. Once open
#pragma once

#include <optional>

#include "weir/auth/gate.h"
#include "weir/node/auth/door_credentials.h"
#include "weir/node/broker.h"
#include "weir/node/component.h"
#include "weir/node/surroundings.h"

namespace weir::node {

// Whose tokens HTTP and SQL take, too: those of Kafka's clients, if somebody signs them. Null: nobody's.
auth::BearerTokens* provider_for_doors(const std::vector<server::ListenerOptions>& listeners);

class Gatekeeper final : public Component, public auth::Gate {
 public:
  Gatekeeper(const Surroundings& around, const Broker& broker) : around_(around), broker_(broker) {}

  Task<Result<void>> open() override;
  Task<Result<void>> serve() override;
  Task<Result<void>> stop() override { co_return Result<void>(); }

  bool asks() const override { return around_.options.doors.asks; }
  const auth::Credentials& credentials() const override;
  auth::BearerTokens* provider() const override;
  std::optional<Uuid> user_id(std::string_view user) const override;
  bool may(const auth::Caller& caller, auth::Right right, std::string_view topic) const override;
  bool may_on_cluster(const auth::Caller& caller, auth::Right right) const override;
  void note_login(const auth::Caller& caller, std::string_view door, bool is_in) const override;
  void note_change(const auth::Caller& caller, std::string did, std::string what, std::string refused) const override;
  runtime::Task<Result<void>> begin_change(auth::Caller caller, std::string did, std::string what) const override;
  runtime::Task<void> end_change(auth::Caller caller, std::string did, std::string what, std::string refused) const override;

 private:
  security::AuditEntry entry_of(const auth::Caller& caller, std::string did, std::string what, std::string outcome) const;
  bool may_on(const auth::Caller& caller, auth::Right right, const security::Resource& resource) const;

  const Surroundings& around_;
  const Broker& broker_;
  std::optional<DoorCredentials> credentials_;  // where some of Kafka's listeners ask who comes
};

}  // namespace weir::node
