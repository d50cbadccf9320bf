// The console's page, scripts and styles as answers (assets.h): compressed, kept by browsers, and shut to what is not ours.
//
// Owner    Console. `assets` outlive it.
#pragma once

#include <span>

#include "weir/console/assets.h"
#include "weir/http/router.h"

namespace weir::console {

class StaticPages {
 public:
  // `plain` answers / for clients that are no browsers, and all of it when there are no assets.
  StaticPages(std::span<const Asset> assets, http::Handler& plain) : assets_(assets), plain_(plain) {}

  void add_routes(http::Router& router);

 private:
  runtime::Task<http::Response> front(http::Request request);
  runtime::Task<http::Response> page(http::Request request);
  runtime::Task<http::Response> file(http::Request request);
  http::Response serve_asset(const http::Request& request, std::string_view path) const;

  std::span<const Asset> assets_;
  http::Handler& plain_;
};

}  // namespace weir::console
