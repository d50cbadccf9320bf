// Tracks the last durable epoch of a job, for its downstream jobs.
//
// Owner: shared by the job and its downstream jobs, on one shard. It may outlive the job.
//
// Invariants: after close(), epochs beyond durable_epoch() are lost. The job's successor computes them again, possibly
// differently.
#pragma once

#include <cstdint>

#include "weir/base/callback.h"
#include "weir/runtime/wait_queue.h"

namespace weir::streams {

class DurableEpochTracker {
 public:
  // `on_request` asks the job to store and sync up to requested_epoch().
  explicit DurableEpochTracker(Callback<> on_request) : on_request_(on_request) {}

  uint64_t durable_epoch() const { return durable_; }
  uint64_t requested_epoch() const { return requested_; }
  bool is_lost(uint64_t epoch) const { return is_closed_ && epoch > durable_; }

  void request(uint64_t epoch) {
    if (is_closed_ || epoch <= durable_ || epoch <= requested_) return;
    requested_ = epoch;
    on_request_();
  }
  // Notified by advance() and close().
  runtime::WaitQueue& changes() { return changes_; }

  void advance(uint64_t epoch) {
    durable_ = epoch;
    changes_.notify_all();
  }
  void close() {
    is_closed_ = true;
    changes_.notify_all();
  }

 private:
  Callback<> on_request_;
  uint64_t durable_ = 0;
  uint64_t requested_ = 0;
  bool is_closed_ = false;
  runtime::WaitQueue changes_;
};

}  // namespace weir::streams
