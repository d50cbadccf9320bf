// Authorizes operations with the ACLs in the metadata log. As in Kafka, super users are always allowed; for other users a DENY
// ACL takes precedence, and an ALLOW ACL is required. SQL's own topics and group (base/weir_topics.h) are the exception: using
// them requires CLUSTER_ACTION on the cluster, which nodes have, regardless of their own ACLs.
//
// Owner: the node.
//
// Shard: runs on the broker shard. It subscribes to the metadata image.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "weir/metadata/static_config.h"
#include "weir/metadata/subscriber.h"
#include "weir/security/acl_index.h"

namespace weir::security {

struct AuthorizerOptions {
  bool is_enabled = false;                         // authorizer.class.name; if off, everything is allowed
  std::set<std::string, std::less<>> super_users;  // "User:admin"
  bool allows_without_acl = false;                 // allow.everyone.if.no.acl.found
};

// Reads the options from the static configuration.
AuthorizerOptions authorizer_options_of(const metadata::StaticConfig& config);

class Authorizer final : public metadata::MetadataSubscriber {
 public:
  explicit Authorizer(AuthorizerOptions options) : options_(std::move(options)) {}

  bool is_enabled() const { return options_.is_enabled; }
  // `principal` has the form "User:alice"; `host` is the client's IP address. The ACLs on exactly the names `aliases` count
  // as those of the resource.
  bool may(std::string_view principal, std::string_view host, Operation operation, const Resource& resource, Groups groups = {},
           Aliases aliases = {}) const;
  // Whether `operation` is allowed on at least one resource of `type`.
  bool may_on_any(std::string_view principal, std::string_view host, Operation operation, ResourceType type,
                  Groups groups = {}) const;
  // The authorized operations among those valid for the resource type, as bits 1 << operation.
  int32_t operations(std::string_view principal, std::string_view host, const Resource& resource, Groups groups = {}) const;
  const Memberships& memberships() const { return index_.memberships(); }
  // The option applies only after the ACLs are loaded; before that, every resource would appear to have no ACLs.
  bool allows_without_acl() const { return options_.allows_without_acl && image_ != nullptr; }

  runtime::Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

 private:
  AuthorizerOptions options_;
  AclIndex index_;
  metadata::ImageRef image_;  // the image that the index reflects
};

}  // namespace weir::security
