// The member metadata common to all modern groups. Each group type derives its member from Subscriber.
//
// A member is a value: a heartbeat computes an updated copy, and only the record of that change modifies the group (group.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/coordinator/group/modern/partitions.h"

namespace weir::coordinator::modern {

// The values are stored in records.
enum class MemberState : int8_t {
  kStable = 0,                // has its target assignment
  kUnrevokedPartitions = 1,   // must revoke partitions before it moves to the next epoch
  kUnreleasedPartitions = 2,  // is in the target epoch and waits for other members to release partitions
};

// Special member epochs in a heartbeat.
inline constexpr int32_t kJoinEpoch = 0;  // joins or rejoins
inline constexpr int32_t kLeaveEpoch = -1;
inline constexpr int32_t kStaticLeaveEpoch = -2;  // leaves temporarily and keeps its assignment

struct Subscriber {
  std::string id;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;          // with a leading "/", as in Kafka
  std::vector<std::string> topics;  // subscribed topic names; sorted and unique

  friend bool operator==(const Subscriber&, const Subscriber&) = default;
};

}  // namespace weir::coordinator::modern
