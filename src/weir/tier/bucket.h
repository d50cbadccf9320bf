// The object store of tiered storage, with the limits and counters that all partitions of a broker share.
//
// Owner: TierManager.
//
// Shard: the broker shard.
#pragma once

#include <optional>

#include "weir/protocol/weir/recovery_state.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/semaphore.h"
#include "weir/s3/object_store.h"

namespace weir::tier {

// As in Kafka, a transfer runs at full speed, and the next one waits until the average is within the limit.
class TransferRate {
 public:
  void set_limit(int64_t bytes_per_second) {
    if (std::exchange(limit_, bytes_per_second) == bytes_per_second) return;
    free_at_ = {};
    waiters_.notify_all();
  }
  // Errors: kCancelled.
  Task<Result<void>> admit(runtime::Executor& executor, int64_t bytes, runtime::StopToken stop) {
    while (executor.now() < free_at_) {
      if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
      (void)co_await waiters_.wait(executor, Deadline::at(free_at_), stop);
    }
    free_at_ = executor.now() + std::chrono::microseconds(bytes * 1'000'000 / limit_);
    co_return Result<void>();
  }

 private:
  int64_t limit_ = INT64_MAX;
  MonoTime free_at_{};
  runtime::WaitQueue waiters_;
};

struct TransferCounters {
  int64_t requests = 0;
  int64_t errors = 0;
  int64_t bytes = 0;

  void count(bool has_succeeded, int64_t size = 0) {
    ++requests;
    errors += has_succeeded ? 0 : 1;
    bytes += has_succeeded ? size : 0;
  }
};

enum class BucketAccess : uint8_t {
  kWrite,
  kPending,  // read-only unless it is known that no other copy of the cluster is running
  kHeld,     // read-only, because this cluster is a declared snapshot whose original may run
  kRead,     // read-only by weir.tier.read.only or weir tier restore --read-only
};

struct Bucket {
  static constexpr int64_t kUploadsMax = 4;
  static constexpr int64_t kSmallRequestsMax = 16;

  Bucket(runtime::Environment& environment, s3::ObjectStore* object_store) : env(environment), store(object_store) {}

  bool is_read_only() const { return access != BucketAccess::kWrite; }
  // No leader of this cluster claims the manifests.
  bool is_borrowed() const { return access == BucketAccess::kHeld || access == BucketAccess::kRead; }

  runtime::Environment& env;
  s3::ObjectStore* store;                      // null without weir.tier.url
  BucketAccess access = BucketAccess::kWrite;  // BucketCheck can change it during any co_await
  std::optional<Error> conflict;               // another cluster with the same ID uses the store
  std::optional<Recovery> snapshot;            // the cluster's last recovery, if it is a snapshot
  bool is_snapshot_unrecorded = false;
  runtime::Semaphore upload_permits{kUploadsMax};
  runtime::Semaphore small_request_permits{kSmallRequestsMax};
  TransferRate upload_rate;
  TransferRate download_rate;
  TransferCounters uploads;
  TransferCounters downloads;
  TransferCounters deletions;
};

}  // namespace weir::tier
