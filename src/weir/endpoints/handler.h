// Serves endpoints over HTTP (docs/endpoints.md), and nothing else, so that its listener can face the internet.
//
// Owner: the listener. Call request_stop() together with that of the server, and close() after the server has stopped.
//
// Shard: runs on the listener's shard.
//
// Invariants:
// - A statement runs only after the origin, the token or the signature, and the rate have been checked.
// - The endpoints of a copy are served only by handle_copy(), and no others are.
// - A body is read only after its request has been admitted.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/endpoints/feeds.h"
#include "weir/endpoints/rate_limiter.h"
#include "weir/endpoints/token_cache.h"
#include "weir/http/admission.h"
#include "weir/http/handler.h"

namespace weir::endpoints {

struct HandlerOptions {
  std::vector<std::string> origins;              // in lowercase; "*" allows all
  auth::BearerTokenValidator* tokens = nullptr;  // null if none is configured; outlives the handler
  http::Limits limits = {};
};

class Handler final : public http::Handler {
 public:
  static constexpr uint64_t kBodyBytesMax = 1 << 20;

  Handler(runtime::Environment& environment, const Backend& backend, HandlerOptions options);

  Task<http::Response> handle(http::Request request) override;
  // For the HTTP listener, which has authenticated `user`, admitted the request and read its body.
  Task<http::Response> handle_copy(auth::Caller user, std::string name, http::Request request);
  http::BodyRule body_rule(const http::Request& head) const override;
  // In Prometheus' text format.
  std::string metrics() const;
  void request_stop();
  Task<void> close() { return feeds_.close(); }

 private:
  // The state of one request.
  struct Call {
    http::Request request;
    ServedEndpointPtr endpoint = {};
    TokenPtr token = {};
    std::optional<auth::Caller> user = {};  // of a copy
    std::shared_ptr<void> permits = {};
    Duration retry_after{};  // set with kThrottlingQuotaExceeded

    // The user, the subject of the token, or else the network of the address.
    std::string caller() const;
  };

  bool allows_origin(const http::Request& request, const std::string& origin) const;
  // Errors: any, with a message for the caller.
  Task<Result<http::Response>> route(Call* call);
  Task<Result<http::Response>> route_copy(Call* call, std::string name);
  http::Response finish(Call& call, Result<http::Response> result);
  Task<Result<http::Response>> describe(Call* call);
  Task<Result<void>> authenticate(Call* call, std::string token);
  Task<Result<void>> admit(Call* call, http::RequestKind kind);
  Result<void> limit_rate(Call& call);
  // Admits the request, reads its body, and checks what depends on that.
  Task<Result<void>> receive(Call* call);
  Task<Result<http::Response>> execute(Call* call, const codec::JsonValue* claims);

  runtime::Environment& environment_;
  const HandlerOptions options_;
  http::Admission admission_{environment_.executor, options_.limits};
  FairMemory result_memory_{options_.limits.upload_bytes, static_cast<uint64_t>(options_.limits.user_percent)};
  std::optional<TokenCache> tokens_;
  RateLimiter rates_;
  Runner runner_;
  Feeds feeds_{environment_, runner_, result_memory_};
  std::map<std::string, std::map<int, uint64_t>> responses_;  // by endpoint and status
};

}  // namespace weir::endpoints
