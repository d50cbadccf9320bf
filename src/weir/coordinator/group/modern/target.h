// Who is to have which partitions: the question to an assignor, and the seam behind which each kind of group has its own.
//
// An assignor is a pure function of the question. It must answer for each member, in their order, and name no partition that is
// not there; whether several may have the same one is the kind's affair (share groups: yes).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/time.h"
#include "weir/coordinator/group/modern/partitions.h"

namespace weir::coordinator::modern {

struct MemberSpec {
  std::string_view id;
  std::optional<std::string_view> instance_id;
  std::vector<Uuid> topics;         // that it reads and that exist; sorted
  const Partitions* now = nullptr;  // what it is to have until now; never null
};

struct AssignmentSpec {
  std::vector<MemberSpec> members;     // sorted by id
  std::map<Uuid, int32_t> partitions;  // of each topic that somebody reads
  bool is_homogeneous = false;         // all read the same topics
};

class Assignor {
 public:
  virtual ~Assignor() = default;
  virtual std::string_view name() const = 0;
  virtual std::vector<Partitions> assign(const AssignmentSpec& spec) const = 0;
};

// Whether a new target may be made: targets are at least `interval_ms` apart, so that 1,000 members who join at once cost a few
// of them. A target of unknown time (0) may be replaced at once.
inline bool may_assign(TimestampMs last, int64_t interval_ms, TimestampMs now) {
  return last == 0 || interval_ms == 0 || now >= last + interval_ms;
}

}  // namespace weir::coordinator::modern
