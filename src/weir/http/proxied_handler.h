// Restores the client's view of a request that came through a reverse proxy, and passes it to another handler.
//
// - The path of the public URL is removed from the target, so the proxy may forward it or strip it. Requests without it are
//   served unchanged, for probes and local commands.
// - A request from a page of the public origin gets the public Host, so it passes the CsrfGuard whatever Host the proxy sends.
// - For a trusted proxy, X-Forwarded-For replaces Request::peer and X-Forwarded-Proto replaces Request::is_encrypted.
//
// Owner: the HTTP service. `inner` must outlive it.
//
// Invariants:
// - The X-Forwarded-* headers of any other peer have no effect.
// - Without options, every request is passed on unchanged.
//
// Errors: 400 if a trusted proxy sends an X-Forwarded-For that is not an IP address.
#pragma once

#include "weir/http/handler.h"
#include "weir/http/proxy_options.h"

namespace weir::http {

class ProxiedHandler final : public Handler {
 public:
  ProxiedHandler(ProxyOptions options, Handler& inner) : options_(std::move(options)), inner_(inner) {}

  runtime::Task<Response> handle(Request request) override;
  BodyRule body_rule(const Request& head) const override;

 private:
  bool is_trusted(const IpAddress& address) const;
  Result<void> apply_forwarded_headers(Request& request) const;

  const ProxyOptions options_;
  Handler& inner_;
};

}  // namespace weir::http
