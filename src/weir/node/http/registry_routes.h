// Connects the schema registry to the HTTP service: three handlers at different places of its chain.
//
// Owner: HttpService. All constructor arguments outlive the handlers.
//
// Shard: runs on the broker shard.
#pragma once

#include "weir/console/login/auth_handler.h"
#include "weir/registry/registry.h"

namespace weir::node {

// After authentication: passes the registry's paths to the registry, if there is one, and all others to `next`.
class RegistryRoutes final : public console::AuthenticatedHandler {
 public:
  RegistryRoutes(registry::Registry* registry, http::CsrfGuard guard, console::AuthenticatedHandler& next)
      : registry_(registry), guard_(std::move(guard)), next_(next) {}

  runtime::Task<http::Response> handle_as(auth::Caller caller, http::Request request) override;
  http::BodyRule body_rule(const http::Request& head) const override;

 private:
  bool serves(const http::Request& request) const { return registry_ != nullptr && registry::is_registry_path(request.path()); }

  registry::Registry* registry_;
  http::CsrfGuard guard_;
  console::AuthenticatedHandler& next_;
};

// Before authentication: gives the errors of other handlers, such as 401, the form that the registry's clients parse.
class RegistryErrorFormat final : public http::Handler {
 public:
  explicit RegistryErrorFormat(http::Handler& next) : next_(next) {}

  runtime::Task<http::Response> handle(http::Request request) override;
  http::BodyRule body_rule(const http::Request& head) const override { return next_.body_rule(head); }

 private:
  http::Handler& next_;
};

// The handler of weir.registry.listener: maps its root to the registry's path.
class RegistryRoot final : public http::Handler {
 public:
  explicit RegistryRoot(http::Handler& next) : next_(next) {}

  runtime::Task<http::Response> handle(http::Request request) override;
  http::BodyRule body_rule(const http::Request& head) const override;

 private:
  http::Handler& next_;
};

}  // namespace weir::node
