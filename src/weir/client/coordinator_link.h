// The way to the coordinator of one group or transactional id, remembered until it proves to lead elsewhere.
//
// Owner    whoever asks often; borrows the cluster.
// Shard    one.
// Errors   what the coordinator answers; kDeadlineExceeded with what failed last; kCancelled; kUnsupportedVersion.
#pragma once

#include "weir/client/coordinator.h"

namespace weir::client {

class CoordinatorLink {
 public:
  // While the markers of the transaction before are being written: a matter of milliseconds.
  static constexpr rpc::Backoff kMarkersBackoff{.first = 2ms, .max = 100ms};

  CoordinatorLink(Cluster& cluster, std::string name, Coordinated what)
      : cluster_(cluster), name_(std::move(name)), what_(what) {}

  // One attempt to find it and to connect.
  Task<Result<ConnectionPtr>> connect(Patience patience);

  // Puts `request` to it, again and again, until the answer's code, which `code_of` finds, is about something else than the
  // coordinator or a transaction that is still ending. So an answer may be to a request that was heard twice.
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
  Coordinated what_;
  std::optional<runtime::Endpoint> where_;
};

}  // namespace weir::client
