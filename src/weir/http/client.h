// An HTTP/1.1 client for one server, with TLS, outbound rules, a proxy and connection reuse. It reads each response into memory
// and follows no redirects.
//
// Owner: the caller, until its requests have ended. The services of the environment outlive it.
//
// Shard: runs on the environment's shard, and is destroyed there. Concurrent requests use separate connections.
//
// Invariants:
// - The server and the options never change, so a connection is not reused under other TLS settings or rules.
// - A connection is kept only after a complete exchange.
// - send() repeats only GET: when a reused connection ends before the first byte of the response.
#pragma once

#include <cstddef>
#include <list>
#include <memory>

#include "weir/http/message.h"
#include "weir/http/outbound_proxy.h"
#include "weir/http/url.h"
#include "weir/runtime/environment.h"
#include "weir/tls/settings.h"

namespace weir::tls {
class CertificateReloader;
class Network;
}  // namespace weir::tls

namespace weir::http {

class OutboundDialer;

inline constexpr size_t kResponseBytesMax = 256 << 20;
inline constexpr size_t kIdleConnectionsMax = 4;

struct ClientOptions {
  OutboundDialer* outbound = nullptr;  // outlives the client; null allows any address
  OutboundProxy proxy = {};
  bool reuses_connections = true;
  size_t idle_connections_max = kIdleConnectionsMax;
};

struct RequestLimits {
  Deadline deadline = Deadline::never();
  Duration connect_timeout{0};  // 0: until `deadline`
  size_t response_bytes_max = kResponseBytesMax;
  runtime::StopToken stop = {};  // does not interrupt a DNS lookup or a TCP handshake
};

// A request body that is produced while it is sent.
class RequestBody {
 public:
  virtual uint64_t size() const = 0;
  // Called until size() bytes have been returned. A piece is not empty.
  virtual runtime::Task<Result<SharedBytes>> next() = 0;

 protected:
  ~RequestBody() = default;
};

// Alternatives to the bodies of Request and Response. They outlive the request.
struct BulkBodies {
  // Not for GET. The timeout restarts after each call of next().
  RequestBody* request = nullptr;
  // Receives, without a copy, the body of a response that has status 206 and a Content-Length.
  SharedBytes* partial_content = nullptr;
};

class Client final : private runtime::Timer {
 public:
  // Many servers close a connection after five idle seconds. A request that crosses the close fails.
  static constexpr Duration kIdleTimeMax = 4s;

  Client(const runtime::Environment& env, Url url, ClientOptions options = {});
  ~Client() override;

  // Required once for https, and ignored for http. Propagates errors from tls::CertificateReloader::open().
  runtime::Task<Result<void>> set_up_tls(tls::Settings settings);

  const Url& url() const { return url_; }

  // `request.target` is the whole path with its query. Content-Length is added, and Host if it is missing.
  //
  // Errors: kConnectionRefused, kConnectionClosed (before the response was complete), kDeadlineExceeded, kCancelled,
  // kMalformedFrame (not HTTP), kOutputTooLarge, kUnavailable (the proxy is unreachable or rejects the request); those of
  // OutboundDialer.
  runtime::Task<Result<Response>> send(Request request, RequestLimits limits, BulkBodies bulk = {});
  // The same, but the request is repeated while the server throttles it with status 429, if the deadline leaves time for that.
  runtime::Task<Result<Response>> send_patiently(Request request, RequestLimits limits);

 private:
  struct IdleConnection {
    std::unique_ptr<runtime::Stream> stream;
    MonoTime expires;
  };

  // Whether the proxy reads the requests, as opposed to relaying a tunnel.
  bool is_forwarded() const { return is_proxied_ && !url_.is_secure; }
  void add_proxy_credentials(Request& request) const;
  runtime::Task<Result<Response>> send_prepared(Request request, RequestLimits limits, BulkBodies bulk);
  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect(RequestLimits limits);
  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect_through_proxy(RequestLimits limits);
  std::unique_ptr<runtime::Stream> take_idle();
  void keep_idle(std::unique_ptr<runtime::Stream> stream, const Response& response);
  void trim_idle();
  void on_fire() override { trim_idle(); }

  runtime::Environment env_;
  const Url url_;
  const ClientOptions options_;
  const bool is_proxied_;
  std::unique_ptr<tls::CertificateReloader> certificates_;
  std::unique_ptr<tls::Network> tls_;
  std::list<IdleConnection> idle_;  // oldest first
};

}  // namespace weir::http
