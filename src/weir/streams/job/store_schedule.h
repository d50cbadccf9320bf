// Decides which epochs of a job are stored at once, and which together with later ones. Pure.
//
// Invariants:
// - An epoch that has stored a part, or that must not wait, is stored.
// - Changes are deferred until a time that has not come yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "weir/base/time.h"

namespace weir::streams {

// What a job knows about changes that it has not stored.
struct StoreDemand {
  bool must_not_wait = false;  // the job ends, or memory is short
  bool is_awaited = false;     // by a downstream job
  bool has_unsynced_output = false;
  bool is_catching_up = false;
  bool is_appending = false;  // the previous record is on its way to the topic
  bool is_first = false;      // no epoch has been written
  bool reads_other_jobs = false;
  size_t view_subscriptions = 0;  // of all jobs in the process, if this one has only views; otherwise 0
};

class StoreSchedule {
 public:
  // Other nodes read the views of a job from its topic.
  enum class Place : uint8_t { kDirectory, kTopic };

  StoreSchedule(Place place, Duration sync_interval) : place_(place), sync_interval_(sync_interval) {}

  void on_part_stored() { has_part_ = true; }
  // Whether the current epoch has stored a part. A compaction cannot begin then.
  bool has_part() const { return has_part_; }
  // Ends an epoch, and returns whether to store it. `demand` is nullopt if only time has passed.
  bool end_epoch(const std::optional<StoreDemand>& demand, bool is_compacting, MonoTime now);
  void on_stored(MonoTime now) { stored_at_ = now; }

  // Whether an epoch must begin at due() even without input. In a directory, the next idle epoch is soon enough.
  bool has_deferred() const { return has_deferred_; }
  MonoTime due(const StoreDemand& demand, MonoTime now) const;

  bool may_compact(MonoTime now) const { return now >= next_compaction_at_; }
  void on_compaction(MonoTime now);
  void allow_compaction() { next_compaction_at_ = {}; }

 private:
  MonoTime due_in_directory(const StoreDemand& demand, MonoTime now) const;
  MonoTime due_in_topic(const StoreDemand& demand, MonoTime now) const;

  const Place place_;
  const Duration sync_interval_;
  MonoTime stored_at_;
  MonoTime next_compaction_at_;
  bool has_part_ = false;
  bool has_deferred_ = false;
};

}  // namespace weir::streams
