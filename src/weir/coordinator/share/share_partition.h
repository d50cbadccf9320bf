// The delivery state of one partition's records for one share group: holders, acquisition locks, delivery counts and unsaved
// changes. No I/O. A record is completed when it is acknowledged or archived.
//
//   read, acquire()          acknowledge(), saved             saved, lowest offset
//   ------> acquired ----------------------------> completed ----------------------> below start()
//              |   ^
//   released,  |   |  acquire(), up to Limits::deliveries times
//  lock expiry v   |
//            available
//
// In a group with a dead-letter topic, a record that is rejected or reaches the delivery limit is archiving until archive()
// completes it.
//
// Implements KIP-932, KIP-1191 (dead-letter topics), KIP-1206 (strict record limits), KIP-1222 (lock renewal) and KIP-1226 (the
// delivery complete count).
//
// Owner: SharePartitionDriver.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - The runs cover start() to end() without gaps or overlaps. Only an available record can be acquired.
// - start() never passes a record that is not completed, or whose completion has not been saved.
// - Every acquired record has a lock that expires, even if its acknowledgement could not be saved.
// - At most one save is in progress. An acknowledgement waits for the state write whose number acknowledge() returned.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/base/time.h"

namespace weir::coordinator::share {

// Identifies the holder of acquired records. The caller assigns the IDs.
using Holder = uint64_t;
inline constexpr Holder kNoHolder = 0;

// The values are stored in __share_group_state.
enum class RecordState : int8_t { kAvailable = 0, kAcquired = 1, kAcknowledged = 2, kArchiving = 3, kArchived = 4 };
// The values are those of the ShareAcknowledge API.
enum class AckType : int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4 };

struct Limits {
  int32_t deliveries = 5;   // maximum deliveries per record
  int32_t records = 2'000;  // maximum records between start() and end(); a batch may exceed it
  Duration lock = 30s;
  bool has_dead_letter_topic = false;
};

// Consecutive records with the same state, as they are saved.
struct StateBatch {
  Offset first;
  Offset last;
  RecordState state = RecordState::kAvailable;
  int16_t deliveries = 0;
  friend bool operator==(const StateBatch&, const StateBatch&) = default;
};

template <typename Rows>
std::vector<StateBatch> state_batches_of(const Rows& rows) {
  std::vector<StateBatch> batches;
  batches.reserve(rows.size());
  for (const auto& row : rows) {
    batches.push_back({row.first_offset, row.last_offset, static_cast<RecordState>(row.delivery_state), row.delivery_count});
  }
  return batches;
}

template <typename Rows>
void put_batches(const std::vector<StateBatch>& batches, Rows& rows) {
  rows.reserve(batches.size());
  for (const StateBatch& batch : batches) {
    rows.push_back({.first_offset = batch.first,
                    .last_offset = batch.last,
                    .delivery_state = static_cast<int8_t>(batch.state),
                    .delivery_count = batch.deliveries});
  }
}

// Appends `batch`, or extends the last batch if it continues that one. Ignores an empty batch.
void add_batch(std::vector<StateBatch>& batches, const StateBatch& batch);

// One state write: the start offset and the changes after it.
struct StateUpdate {
  Offset start;
  int32_t delivery_complete_count = 0;  // completed records after `start`
  std::vector<StateBatch> batches;
  friend bool operator==(const StateUpdate&, const StateUpdate&) = default;
};

// A batch in the log. Control batches and batches of aborted transactions are not delivered.
struct LogBatch {
  Offset first;
  Offset last;
  bool is_deliverable = true;
};

struct Acquired {
  Offset first;
  Offset last;
  int16_t deliveries = 0;
  friend bool operator==(const Acquired&, const Acquired&) = default;
};

enum class FailureCause : int8_t { kUnknown, kRejected, kDeliveryLimit };

// Records that must be written to the dead-letter topic.
struct Archiving {
  Offset first;
  Offset last;
  int16_t deliveries = 0;
  FailureCause cause = FailureCause::kUnknown;
  friend bool operator==(const Archiving&, const Archiving&) = default;
};

// Acknowledges the records from `first` to `last`. `ack_types` has either one element for all records or one per record.
struct Acknowledgement {
  Offset first;
  Offset last;
  std::span<const int8_t> ack_types;
};

// Injected bugs that the model test must detect. They cannot be set by configuration.
struct PlantedBugs {
  bool lock_lost_on_reload = false;          // records acquired before a reload stay acquired without a holder
  bool start_offset_skips_acquired = false;  // the start offset passes acquired records
  bool archiving_lost_on_reload = false;     // archiving records are restored as archived
};

class SharePartition {
 public:
  // Acquires at most `records_max` records if `is_strict_limit`; otherwise completes the batch that reaches the limit, and
  // ends each acquired range at the first batch boundary at which it has `batch_size` records.
  struct AcquireParams {
    Holder holder = kNoHolder;
    int32_t records_max = 500;
    bool is_strict_limit = false;
    int32_t batch_size = 0;  // 0 or less: ranges are not split
  };

  // Restores the saved state. Without batches, all records from `start` on are available.
  SharePartition(Offset start, std::span<const StateBatch> saved, PlantedBugs planted = {});

  Offset start() const { return start_; }
  Offset end() const { return end_; }
  // The number of completed records after start().
  int32_t delivery_complete_count() const;

  // The next offset to read, or nullopt if the limit of in-flight records is reached.
  std::optional<Offset> next_read(const Limits& limits);
  // Acquires the available records in `batches`, the result of a log read at offset `from`. Offsets missing from `batches` no
  // longer exist and are marked as completed. The higher a record's delivery count, the fewer records are delivered with it; the
  // last attempt delivers it alone.
  std::vector<Acquired> acquire(const AcquireParams& acquire_params, Offset from, std::span<const LogBatch> batches,
                                const Limits& limits, MonoTime now);

  // Applies all acknowledgements or none. Returns the number of the state write to wait for, or 0 if there is none. Records below
  // start() are skipped. Errors: kInvalidRequest (never acquired, overlapping batches, unknown type), kInvalidRecordState (not
  // acquired by `holder`, or already acknowledged).
  Result<uint64_t> acknowledge(Holder holder, std::span<const Acknowledgement> batches, const Limits& limits, MonoTime now);
  // Releases all records of a holder whose session has ended.
  void release(Holder holder, const Limits& limits, MonoTime now);
  // Releases the records whose locks have expired.
  void expire(const Limits& limits, MonoTime now);
  // When the next lock expires; kFarFuture if there is none.
  MonoTime next_expiry() const;
  // Advances start() to the new log start offset, but not past a record that needs a dead letter or may still need one.
  void update_log_start_offset(Offset offset, const Limits& limits);

  // The archiving records whose state has been saved. The cause is not saved, so after a reload it is derived from the delivery
  // count.
  std::vector<Archiving> archiving(const Limits& limits) const;
  // The number of archiving records, saved or not.
  int64_t archiving_count() const { return archiving_count_; }
  // Completes the records up to `last` of `ranges`, an earlier result of archiving().
  void archive(std::span<const Archiving> ranges, Offset last);

  bool must_save() const { return !is_saving_ && (has_changed_ || must_save_all_); }
  // Must not be called while a save is in progress. After a failed save, the next one contains the full state.
  StateUpdate begin_state_write();
  // Returns the number of the state write that has ended.
  uint64_t end_state_write(bool is_saved);

 private:
  struct Run {
    Offset last;
    RecordState state = RecordState::kAvailable;
    int16_t deliveries = 0;
    RecordState pending_state = RecordState::kAcquired;  // the state once saved; kAcquired if no change is pending
    FailureCause cause = FailureCause::kUnknown;
    Holder holder = kNoHolder;
    MonoTime lock_deadline = kFarFuture;
    uint64_t save = 0;  // number of the save that persists the pending state, or 0
    friend bool operator==(const Run&, const Run&) = default;
  };
  using Runs = std::map<Offset, Run>;

  static bool is_completed(RecordState state) { return state == RecordState::kAcknowledged || state == RecordState::kArchived; }
  static bool is_awaiting_ack(const Run& run) {
    return run.state == RecordState::kAcquired && run.pending_state == RecordState::kAcquired;
  }
  // The state of `run` once save `number` has succeeded.
  static RecordState state_after(const Run& run, uint64_t number);

  Runs::iterator split(Offset at);
  void coalesce(Offset first, Offset last);
  void change(Offset first, Run& run, RecordState state);
  void complete_available(Offset first, Offset last);
  // These return the next state of `run`, and store the cause if that is kArchiving.
  static RecordState note_failure(Run& run, FailureCause cause, const Limits& limits);
  static RecordState note_release(Run& run, const Limits& limits);
  void release_run(Offset first, Run& run, const Limits& limits);
  void acknowledge_one(Holder holder, Offset first, Offset last, AckType ack_type, const Limits& limits, MonoTime now);
  Result<void> check(Holder holder, const Acknowledgement& batch) const;
  void advance_start();

  struct Acquisition;
  void acquire_range(Acquisition& acquisition, Offset first, Offset last);

  PlantedBugs planted_;
  Offset start_;
  Offset end_;
  Offset available_from_;  // no record below this offset is available
  Runs runs_;
  int64_t archiving_count_ = 0;
  uint64_t next_save_ = 1;
  bool is_saving_ = false;
  bool has_changed_ = false;
  bool must_save_all_ = false;
};

}  // namespace weir::coordinator::share
