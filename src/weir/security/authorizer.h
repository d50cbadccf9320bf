// Who may do what: the access rules of the metadata log, asked in the order that Kafka asks them.
//
//   super users may everything; a rule that denies wins; else one that allows must be there
//
// Owner    node. Shard    the broker's: follows the metadata image.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "weir/metadata/static_config.h"
#include "weir/metadata/subscriber.h"
#include "weir/security/acl_index.h"

namespace weir::security {

struct AuthorizerOptions {
  bool is_on = false;                              // authorizer.class.name; off: everybody may everything
  std::set<std::string, std::less<>> super_users;  // "User:admin"
  bool allows_without_acl = false;                 // allow.everyone.if.no.acl.found
};

// As server.properties says it.
AuthorizerOptions authorizer_options_of(const metadata::StaticConfig& config);

class Authorizer final : public metadata::MetadataSubscriber {
 public:
  explicit Authorizer(AuthorizerOptions options) : options_(std::move(options)) {}

  bool is_on() const { return options_.is_on; }
  // `principal` is "User:alice", `host` the peer's address.
  bool may(std::string_view principal, std::string_view host, Operation operation, const Resource& resource) const;
  // On some resource of the type, whichever.
  bool may_on_any(std::string_view principal, std::string_view host, Operation operation, ResourceType type) const;
  // Bits are 1 << operation, of those that such a resource knows.
  int32_t operations(std::string_view principal, std::string_view host, const Resource& resource) const;

  runtime::Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

 private:
  // Nobody has a rule before the rules are known.
  bool allows_without_acl() const { return options_.allows_without_acl && known_ != nullptr; }

  AuthorizerOptions options_;
  AclIndex index_;
  metadata::ImageRef known_;  // whose rules the index has
};

}  // namespace weir::security
