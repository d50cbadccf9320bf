// Decides whether a request may run, after authentication and before its body is read.
//
// Owner: the HTTP service. It outlives the servers.
//
// Invariants:
// - A rejected request has had no effect.
// - Each kind of request has its own pool, of which an authenticated user holds at most a share.
// - Admitted and waiting requests, other than for metrics, occupy at most Limits::connections connections.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "weir/http/limits.h"
#include "weir/http/message.h"
#include "weir/runtime/fair_semaphore.h"

namespace weir::http {

enum class RequestKind { kFinite, kLive, kMetrics };

// Call before buffering `bytes` of the request's body. The largest amount stays reserved until the response has been sent.
// Errors: kUnavailable.
Result<void> reserve_body(const Request& request, uint64_t bytes);

class Admission {
 public:
  static constexpr Duration kWaitMax = 10s;
  static constexpr uint64_t kSmallBodyBytesMax = 64 << 10;  // a request whose body may be larger is an upload

  Admission(runtime::Executor& executor, const Limits& limits);

  // Returns the value for Response::permits. `user` is empty without authentication. Errors: kUnavailable.
  runtime::Task<Result<std::shared_ptr<void>>> admit(Request* request, RequestKind kind, std::string user);
  void request_stop() { stop_.request_stop(); }

 private:
  // Of live streams and uploads, for one user in one turn of the event loop, so that a burst of them delays no other request.
  static constexpr int64_t kStartsPerTurn = 4;

  struct Permits : ListHook {
    std::string user;
    Evictable* connection = nullptr;
    runtime::FairSemaphore::Permit of_connection;
    runtime::FairSemaphore::Permit of_pool;
    FairMemory::Reservation body_memory;
  };
  struct Pool {
    Pool(const Limits& limits, int64_t size, std::string_view noun, std::string_view option)
        : size(size), noun(noun), option(option), permits(size, limits.share_of(size)) {}
    std::unexpected<Error> exhausted() const;

    int64_t size;
    std::string_view noun;
    std::string_view option;  // empty if the size is fixed
    runtime::FairSemaphore permits;
    IntrusiveList<Permits> with_body;
  };

  Pool& pool_for(const Request& request, RequestKind kind);
  // Null after kWaitMax, or if the client has left.
  runtime::Task<runtime::FairSemaphore::Permit> wait(Pool* pool, std::string user, runtime::StopToken gone);
  void evict_stalled(Pool& pool, const std::string& user);

  runtime::Executor& executor_;
  Pool connections_;
  Pool streams_;
  Pool requests_;
  Pool uploads_;
  Pool metrics_;
  FairMemory upload_memory_;
  runtime::FairSemaphore starts_{2 * kStartsPerTurn, kStartsPerTurn};
  runtime::StopSource stop_;
};

}  // namespace weir::http
