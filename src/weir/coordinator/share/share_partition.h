// What became of the records of one partition for one share group, without I/O: who has which, until when, how often each was
// delivered, and what has to be saved of it.
//
//   read, acquire()          acknowledge(), saved             saved, first in line
//   ------> acquired ------------------------------> settled ----------------------> below start()
//              |   ^
//   release,   |   |  acquire(), up to Limits::deliveries times
//   lock over  v   |
//            available
//
// Owner    SharedPartitions, one for each group and partition that this broker leads.
// Shard    the broker shard.
// Holds    - runs cover start() .. end() without gap or overlap; whatever is not acquired or settled there can be acquired
//          - start() never passes a record that is not settled, nor one whose end is not saved
//          - what is acquired has a lock that ends, also when its acknowledgement could not be saved
//          - one save at a time; who acknowledged waits for the one whose number it got
//
// KIP-932, 1206 (exact numbers of records), 1222 (renewal), 1226 (how many are settled beyond the start).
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

// Who has records; the numbers are the caller's.
using Holder = uint64_t;
inline constexpr Holder kNoHolder = 0;

// The numbers are those of the state topic.
enum class RecordState : int8_t { kAvailable = 0, kAcquired = 1, kAcknowledged = 2, kArchived = 4 };
// The numbers are those of ShareAcknowledge.
enum class AckType : int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4 };

struct Limits {
  int32_t deliveries = 5;   // of one record
  int32_t records = 2'000;  // between start() and end(), but for the rest of a batch
  Duration lock = 30s;
};

// Neighbours that are alike, as they are saved.
struct StateBatch {
  Offset first;
  Offset last;
  RecordState state = RecordState::kAvailable;
  int16_t deliveries = 0;
  friend bool operator==(const StateBatch&, const StateBatch&) = default;
};

// What is to be saved: the start, and what changed beyond it.
struct StateUpdate {
  Offset start;
  int32_t settled = 0;  // records beyond `start` that are done with
  std::vector<StateBatch> batches;
  friend bool operator==(const StateUpdate&, const StateUpdate&) = default;
};

// A batch of the log; its records are passed over when it is a marker, or of an aborted transaction.
struct LogBatch {
  Offset first;
  Offset last;
  bool is_delivered = true;
};

struct Acquired {
  Offset first;
  Offset last;
  int16_t deliveries = 0;
  friend bool operator==(const Acquired&, const Acquired&) = default;
};

// One verdict for all records from `first` to `last`, or one for each.
struct Acknowledgement {
  Offset first;
  Offset last;
  std::span<const int8_t> ack_types;
};

// Tests of the tests: bugs that the model must find. No configuration sets them.
struct PlantedBugs {
  bool lock_lost_on_reload = false;     // what was acquired when the state was read stays so, and nobody has it
  bool start_passes_unsettled = false;  // the start moves behind what is still acquired
};

class SharePartition {
 public:
  // How a request takes records: `records_max` exactly, or up to the end of the batch that reaches it.
  struct AcquireParams {
    Holder holder = kNoHolder;
    int32_t records_max = 500;
    bool is_exact = false;
  };

  // As it was saved; without batches everything from `start` on is available.
  SharePartition(Offset start, std::span<const StateBatch> saved, PlantedBugs planted = {});

  Offset start() const { return start_; }
  Offset end() const { return end_; }
  // Records beyond start() that are settled.
  int32_t settled() const;

  // Where to read next. None: as many records as may be are under way.
  std::optional<Offset> next_read(const Limits& limits);
  // The log was read from `from` on and gave `batches`, in order. Takes what is available there; what is in no batch is settled,
  // for it is no more. A record that failed often comes with fewer others, at last alone.
  std::vector<Acquired> acquire(const AcquireParams& acquire_params, Offset from, std::span<const LogBatch> batches,
                                const Limits& limits, MonoTime now);

  // All or nothing. Returns the number of the save that the caller has to wait for, 0 for none. What lies below start() is passed
  // over. Errors: kInvalidRequest (never acquired, batches that overlap, unknown verdicts), kInvalidRecordState (not acquired
  // by `holder`, or acknowledged already).
  Result<uint64_t> acknowledge(Holder holder, std::span<const Acknowledgement> batches, const Limits& limits, MonoTime now);
  // Its session is over: what it has counts as released. It has nothing afterwards.
  void release(Holder holder, const Limits& limits, MonoTime now);
  // Ends the locks that are over.
  void expire(const Limits& limits, MonoTime now);
  // When the next lock ends; kFarFuture without any.
  MonoTime next_expiry() const;
  // The log begins later now.
  void log_starts_at(Offset offset);

  bool must_save() const { return !is_saving_ && (has_changed_ || must_save_all_); }
  // Not while one is under way. After one that failed the next says everything.
  StateUpdate begin_save();
  // Returns the number of the save that has ended.
  uint64_t end_save(bool is_saved);

 private:
  struct Run {
    Offset last;
    RecordState state = RecordState::kAvailable;
    int16_t deliveries = 0;
    RecordState pending_state = RecordState::kAcquired;  // what it becomes when it is saved; kAcquired: nothing
    Holder holder = kNoHolder;
    MonoTime lock_end = kFarFuture;
    uint64_t save = 0;  // the one that it waits for
    friend bool operator==(const Run&, const Run&) = default;
  };
  using Runs = std::map<Offset, Run>;

  static bool is_settled(RecordState state) { return state == RecordState::kAcknowledged || state == RecordState::kArchived; }
  static bool is_undecided(const Run& run) {
    return run.state == RecordState::kAcquired && run.pending_state == RecordState::kAcquired;
  }
  // What it is once the save `number` has succeeded.
  static RecordState state_after(const Run& run, uint64_t number);

  Runs::iterator split(Offset at);
  void coalesce(Offset first, Offset last);
  void change(Run& run, RecordState state);
  void settle_available(Offset first, Offset last);
  RecordState released(const Run& run, const Limits& limits) const;
  void release_run(Offset first, Run& run, const Limits& limits);
  void acknowledge_one(Holder holder, Offset first, Offset last, AckType ack_type, const Limits& limits, MonoTime now);
  Result<void> check(Holder holder, const Acknowledgement& batch) const;
  void move_start();

  struct Acquisition;
  void acquire_range(Acquisition& acquisition, Offset first, Offset last);

  PlantedBugs planted_;
  Offset start_;
  Offset end_;
  Offset available_from_;  // below it nothing is available
  Runs runs_;
  uint64_t next_save_ = 1;
  bool is_saving_ = false;
  bool has_changed_ = false;
  bool must_save_all_ = false;
};

}  // namespace weir::coordinator::share
