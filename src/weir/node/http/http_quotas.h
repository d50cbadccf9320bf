// What users send and take over HTTP, against the quotas of Kafka's clients: docs/quotas.md. Counted at the door, whatever
// answers behind it: records of a topic, rows of a view, a query. Quotas are for the user, and for the client id that the request
// names in the field Weir-Client, else "http".
//
//   records by POST   as produced: above the quota the body is read more slowly. One that would have to rest for longer than
//                     kRestMax ends there, and its sender hears what is stored
//   all answers       as consumed: above it they are sent more slowly
//   a new request     waits at most kWaitMax for what was used before it, and is else answered with 429 and Retry-After. It is
//   never
//                     the answer to a POST that waits: its sender would think the records lost, and send them again
//   live events       rest for themselves alone, so that a large table does not stop the pages that somebody watches
//
// Owner    Door, between the entrance and the rooms. Shard    the broker's.
#pragma once

#include "weir/console/login/auth_handler.h"
#include "weir/metadata/client_limits.h"
#include "weir/runtime/stop.h"

namespace weir::server {
struct Services;
}

namespace weir::node {

using runtime::Task;

class HttpQuotas final : public console::AuthenticatedHandler {
 public:
  static constexpr Duration kWaitMax = std::chrono::seconds(5);           // programs wait longer than that for an answer
  static constexpr Duration kThrottleMax = std::chrono::seconds(30);      // within a body: a connection is not held for nothing
  static constexpr Duration kLiveThrottleMax = std::chrono::seconds(10);  // a page that hears nothing for long connects anew

  HttpQuotas(server::Services& services, console::AuthenticatedHandler& next_handler)
      : services_(services), next_handler_(next_handler) {}

  Task<http::Response> handle_as(auth::Caller caller, http::Request request) override;
  // Nobody rests any more: the server stops.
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
