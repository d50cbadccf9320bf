// Sends requests to the coordinator of one group or transactional ID. The address is cached until the coordinator changes.
//
// Owner: the caller. Borrows the cluster.
//
// Shard: confined to a single shard.
//
// Errors: the coordinator's errors; kDeadlineExceeded with the last failure; kCancelled; kUnsupportedVersion.
#pragma once

#include "weir/base/backoff.h"
#include "weir/client/coordinator.h"

namespace weir::client {

class CoordinatorLink {
 public:
  // The backoff after CONCURRENT_TRANSACTIONS. That error lasts only milliseconds, while the previous transaction's markers are
  // written.
  static constexpr Backoff kMarkersBackoff{.first = 2ms, .max = 100ms};

  CoordinatorLink(Cluster& cluster, std::string name, Coordinated type)
      : cluster_(cluster), name_(std::move(name)), type_(type) {}

  // Makes one attempt to find the coordinator and connect.
  Task<Result<ConnectionPtr>> connect(Patience patience);

  // Sends `request`, and retries while `code_of` finds a coordinator error or CONCURRENT_TRANSACTIONS in the response. The
  // coordinator may therefore receive the request more than once.
  template <protocol::WireMessage Request>
  Task<Result<typename Request::Response>> call(Request request, ErrorCode (*code_of)(const typename Request::Response&),
                                                Patience patience, int16_t version_max = INT16_MAX) {
    for (int attempt = 0;; ++attempt) {
      const Patience once = cluster_.one_attempt(patience);
      Result<typename Request::Response> response = fail(ErrorCode::kCoordinatorNotAvailable);
      const Result<ConnectionPtr> coordinator = co_await connect(once);
      if (coordinator)
        response = co_await (*coordinator)->call(request, once, version_max);
      else
        response = fail(coordinator.error());
      const Error outcome = response ? Error(code_of(*response)) : response.error();
      if (!is_retriable(outcome.code())) co_return response;
      WEIR_CO_CHECK(co_await wait(attempt, outcome, patience));
    }
  }

 private:
  static bool is_retriable(ErrorCode code) { return code == ErrorCode::kConcurrentTransactions || is_coordinator_trouble(code); }
  Task<Result<void>> wait(int attempt, Error why, Patience patience);

  Cluster& cluster_;
  std::string name_;
  Coordinated type_;
  std::optional<runtime::Endpoint> endpoint_;
};

}  // namespace weir::client
