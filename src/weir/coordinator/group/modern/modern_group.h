// The interface between the coordinator and a consumer, share or streams group.
//
// Requests are served by the group type's own class (such as ConsumerGroups); this interface has the operations common to all
// types. Every change is an encoded record (Row). GroupPartition::write() queues the record and calls apply() without suspending,
// and the response waits until the record is committed.
//
// Owner: GroupEntry.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - Only apply() changes persistent state, and it behaves the same on replay.
// - If is_deleted() is true, the group has no live records in the log, and the coordinator drops it on load.
#pragma once

#include <string_view>

#include "weir/coordinator/group/machine.h"
#include "weir/coordinator/group/modern/record.h"

namespace weir::coordinator::modern {

enum class Kind : uint8_t { kConsumer, kShare, kStreams };

// The group type and the protocol type, as returned by ListGroups.
constexpr std::string_view name_of(Kind kind) {
  switch (kind) {
    case Kind::kConsumer: return "consumer";
    case Kind::kShare: return "share";
    case Kind::kStreams: return "streams";
  }
  return "unknown";
}

class ModernGroup {
 public:
  virtual ~ModernGroup() = default;

  virtual Kind kind() const = 0;
  virtual std::string_view state() const = 0;  // Kafka's state name
  virtual size_t member_count() const = 0;
  virtual bool is_subscribed_to(std::string_view topic) const = 0;  // offsets of subscribed topics do not expire
  virtual bool is_deleted() const = 0;
  virtual int32_t epoch() const = 0;                       // each rebalance has a new epoch
  virtual group::Cause cause() const { return {"", ""}; }  // cause of the last rebalance
  // Whether every member has its target assignment.
  virtual bool is_stable() const { return state() == "Stable" || state() == "Empty"; }

  // Applies a record. Propagates errors from read(); the group is unchanged on error.
  virtual Result<void> apply(const Row& row) = 0;
  // Starts the members' sessions. Called after loading.
  virtual void on_loaded(group::Now now) = 0;
  // Returns the rows that remove expired members. Called at wake_at().
  virtual Rows tick(group::Now now) = 0;
  virtual MonoTime wake_at() const = 0;
  // Returns the tombstones of all the group's records. The group must be empty.
  virtual Rows tombstones() const = 0;
};

// The part of ModernGroup that is the same for every group type. `State` derives from Group, and `Volatile` has `deadlines`.
template <Kind kGroupKind, typename State, typename Volatile, typename Record, void (*kApply)(State&, const Record&)>
class GroupOf : public ModernGroup {
 public:
  static constexpr Kind kKind = kGroupKind;

  explicit GroupOf(std::string id) { state_.id = std::move(id); }

  Kind kind() const final { return kKind; }
  size_t member_count() const final { return state_.members.size(); }
  int32_t epoch() const final { return state_.epoch; }
  MonoTime wake_at() const final { return volatile_state_.deadlines.next(); }
  Result<void> apply(const Row& row) final {
    WEIR_TRY(const std::optional<Record> record, read<Record>(row));
    if (record) kApply(state_, *record);
    return {};
  }

  const State& group() const { return state_; }
  Volatile& volatile_state() { return volatile_state_; }
  const Volatile& volatile_state() const { return volatile_state_; }

 protected:
  State state_;
  Volatile volatile_state_;
};

// Returns the group type that uses this record type, if any.
constexpr std::optional<Kind> kind_of_record(int16_t type) {
  if ((type >= 3 && type <= 8) || type == 16) return Kind::kConsumer;
  if (type == 17 || (type >= 19 && type <= 23)) return Kind::kStreams;
  if (type >= 10 && type <= 15) return Kind::kShare;
  return std::nullopt;
}

}  // namespace weir::coordinator::modern
