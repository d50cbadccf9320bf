// The decisions about the batches that a source returns. Does no I/O.
#pragma once

#include <vector>

#include "weir/base/time.h"
#include "weir/record/batch.h"

namespace weir::mirror {

// Appends the whole batches of `records` to `batches`; a response can end inside one. Stops before a message of format 0 or 1.
// Errors: kUnsupportedForMessageFormat (that is the first message), kCorruptMessage.
Result<void> split_batches(ByteView records, std::vector<record::BatchView>& batches);

// Whether compaction has removed a record between `from` and the end of `batches`.
bool has_removed_records(std::span<const record::BatchView> batches, Offset from);

// A negative limit is no limit.
struct RetentionLimits {
  int64_t ms = -1;
  int64_t bytes = -1;
};

// Whether retention permits deleting records up to the time `newest` that precede `later_bytes` of other records.
bool is_past_retention(RetentionLimits limits, TimestampMs newest, int64_t later_bytes, TimestampMs now);

// Tracks the last time at which a copy was empty or had all records of its source. Until delete.retention.ms after that time, the
// source keeps every tombstone and marker that applies to a copied record.
class Completeness {
 public:
  explicit Completeness(TimestampMs complete_at) : complete_at_(complete_at) {}

  void on_empty(TimestampMs now);
  // The source ended at `source_end` at `time` or later.
  void on_progress(Offset local_end, Offset source_end, TimestampMs time);
  // Waiting for other partitions is no interruption.
  void on_deferred(TimestampMs now) { progress_at_ = now; }
  void on_paused() { is_first_pass_ = false; }

  TimestampMs complete_at() const { return complete_at_; }
  // Also true if the clock has been set back, because the elapsed time is then unknown.
  bool is_overdue(int64_t retention_ms, TimestampMs now) const;
  // An uninterrupted copy from the log start is not repeated, because the next one would take as long.
  bool would_repeat(TimestampMs now) const;

 private:
  TimestampMs complete_at_;
  Offset target_ = kNoOffset;
  TimestampMs target_at_ = 0;
  TimestampMs progress_at_ = 0;
  bool is_first_pass_ = false;
};

// Tracks the latest end of the source that the copy has reached.
class Confirmations {
 public:
  struct End {
    Offset offset = kNoOffset;
    MonoTime at;
  };

  void add(End source, Offset local_end);
  End reached(Offset local_end) const { return local_end >= target_.offset ? target_ : reached_; }

 private:
  End reached_;
  End target_;  // kept until it is reached, because a copy never has the newest records of a busy source
};

// Limits the average rate of the sessions of one mirror.
class FetchThrottle {
 public:
  static constexpr int32_t kResponseBytesMax = 4 << 20;

  // 0 is unlimited.
  void set_rate(int64_t bytes_per_second);
  int32_t response_bytes() const;
  void count(size_t bytes, MonoTime requested_at);
  MonoTime ready_at() const { return ready_at_; }

 private:
  int64_t rate_ = 0;
  MonoTime ready_at_{};
};

}  // namespace weir::mirror
