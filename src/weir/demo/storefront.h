// The web server of the demo's shop page. It serves demo/storefront.html, and stands in for a login service by signing a token
// for any shopper. The page gets its data from the node's endpoints, which are on another origin.
//
// Owner: the DemoSession.
//
// Shard: confined to a single shard.
#pragma once

#include <string>
#include <vector>

#include "weir/auth/private_key.h"
#include "weir/http/router.h"
#include "weir/http/server.h"

namespace weir::demo {

class Storefront {
 public:
  Storefront(runtime::Environment& env, auth::PrivateKey key, uint16_t endpoints_port);

  // Writes the public key to `dir`, and starts serving at `port`, or at any free port if that is taken.
  runtime::Task<Result<void>> open(std::string dir, uint16_t port);
  runtime::Task<void> close();

  // These two require open().
  std::string url() const;
  std::vector<std::string> node_overrides() const;

 private:
  static runtime::Task<void> serve(Storefront* self);
  runtime::Task<http::Response> page(http::Request request);
  runtime::Task<http::Response> token(http::Request request);

  runtime::Environment& env_;
  auth::PrivateKey key_;
  uint16_t endpoints_port_;
  std::string keys_file_;
  http::Router router_{http::CsrfGuard()};
  http::Server server_{env_, router_};
  runtime::TaskGroup serving_{env_.executor};
};

}  // namespace weir::demo
