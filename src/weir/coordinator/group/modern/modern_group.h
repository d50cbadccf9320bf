// A group of one of the new protocols, as the partition of __consumer_offsets keeps it beside classic groups and positions.
//
// The coordinator finds it, hands it to the kind's own requests (consumer_groups.cc), and asks it what every group is asked.
// Whatever changes is a row: GroupCoordinator::write() queues it and calls apply() for it in the same turn; the answer waits
// until it is committed.
//
// Owner    GroupEntry. Shard    the broker shard.
// Holds    - apply() alone changes what records tell; it is the same live and on replay
//          - once is_deleted() nothing of it is in the log, and the coordinator forgets it
#pragma once

#include <string_view>

#include "weir/coordinator/group/machine.h"
#include "weir/coordinator/group/modern/record.h"

namespace weir::coordinator::modern {

enum class Kind : uint8_t { kConsumer, kShare, kStreams };

// Kafka's word, as ListGroups says it.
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
  virtual std::string_view state() const = 0;          // Kafka's word for it
  virtual std::string_view protocol_type() const = 0;  // of ListGroups: "consumer", "share", "streams"
  virtual size_t member_count() const = 0;
  virtual bool reads(std::string_view topic) const = 0;  // positions of what nobody reads expire
  virtual bool is_deleted() const = 0;
  virtual int32_t epoch() const = 0;                       // a rebalance is a new one
  virtual group::Cause cause() const { return {"", ""}; }  // of the last
  // Everybody has what it is to have.
  virtual bool is_stable() const { return state() == "Stable" || state() == "Empty"; }

  // Errors: those of read(); the group is as it was.
  virtual Result<void> apply(const Row& row) = 0;
  // Loaded whole: sessions begin.
  virtual void opened(group::Now now) = 0;
  // What must be written since time has come to wake_at().
  virtual Rows tick(group::Now now) = 0;
  virtual MonoTime wake_at() const = 0;
  // All that it has in the log ends; only of a group without members.
  virtual Rows tombstones() const = 0;
};

// The kind that has records of this type; nothing when we know none.
constexpr std::optional<Kind> kind_of_record(int16_t type) {
  if ((type >= 3 && type <= 8) || type == 16) return Kind::kConsumer;
  if (type == 17 || (type >= 19 && type <= 23)) return Kind::kStreams;
  if (type >= 10 && type <= 15) return Kind::kShare;
  return std::nullopt;
}

}  // namespace weir::coordinator::modern
