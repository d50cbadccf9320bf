// Serves the console's page, scripts and styles (assets.h), with compression, caching headers and a content security policy.
//
// Owner: AuthHandler. `assets` must outlive it.
#pragma once

#include <span>

#include "weir/console/assets.h"
#include "weir/http/router.h"

namespace weir::console {

class StaticPages {
 public:
  // `plain` serves / to clients that are not browsers, and to all clients if there are no assets.
  StaticPages(std::span<const Asset> assets, http::Handler& plain) : assets_(assets), plain_(plain) {}

  void add_routes(http::Router& router);

 private:
  runtime::Task<http::Response> root(http::Request request);
  runtime::Task<http::Response> page(http::Request request);
  runtime::Task<http::Response> former_dashboard(http::Request request);
  runtime::Task<http::Response> file(http::Request request);
  http::Response serve_asset(const http::Request& request, std::string_view path) const;

  std::span<const Asset> assets_;
  http::Handler& plain_;
};

}  // namespace weir::console
