// Applies Kafka's client quotas to HTTP traffic (docs/quotas.md), whichever route serves it: topic records, view rows or a query.
// Quotas match the user and the client ID, which is the Weir-Client header or "http".
//
// - Records sent by POST count as produced. Above the quota, the body is read more slowly. If the delay would exceed
//   kThrottleMax, the upload ends and the response reports what was stored.
// - Responses count as fetched. Above the quota, they are sent more slowly.
// - A new request waits up to kWaitMax for an earlier throttle to expire; a longer throttle gives 429 with Retry-After. The
//   response to a POST is never delayed, because the client would assume that the records were lost and send them again.
// - Live events are throttled only for their own usage, so that a large download does not freeze the web console.
//
// Owner: HttpService, between the AuthHandler and the UserContextCache.
//
// Shard: runs on the broker shard.
#pragma once

#include "weir/console/login/auth_handler.h"
#include "weir/metadata/client_limits.h"
#include "weir/runtime/stop.h"

namespace weir::server {
struct Services;
}

namespace weir::node {

class HttpQuotas final : public console::AuthenticatedHandler {
 public:
  static constexpr Duration kWaitMax = std::chrono::seconds(5);           // shorter than typical client timeouts
  static constexpr Duration kThrottleMax = std::chrono::seconds(30);      // maximum delay while a body is transferred
  static constexpr Duration kLiveThrottleMax = std::chrono::seconds(10);  // the web console reconnects if no event arrives

  HttpQuotas(server::Services& services, console::AuthenticatedHandler& next_handler)
      : services_(services), next_handler_(next_handler) {}

  Task<http::Response> handle_as(auth::Caller caller, http::Request request) override;
  // Ends all throttling delays at shutdown.
  void request_stop() { stop_.request_stop(); }
  http::BodyRule body_rule(const http::Request& head) const override { return next_handler_.body_rule(head); }

 private:
  class RequestMeter;
  class MeteredBody;
  class MeteredResponse;

  server::Services& services_;
  console::AuthenticatedHandler& next_handler_;
  runtime::StopSource stop_;
};

}  // namespace weir::node
