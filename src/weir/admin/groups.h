// A snapshot of the classic, consumer, share and streams groups of a cluster, with their members and their lag.
//
// Invariants: it takes a few requests for each broker, whatever the number of groups, and brokers are asked concurrently. A value
// that could not be read is nullopt.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/admin/partitions.h"
#include "weir/client/admin_groups.h"

namespace weir::admin {

class RecordTimes;

struct GroupPartition {
  std::optional<Offset> committed;  // of a share group: its start offset
  std::optional<Offset> start;
  std::optional<Offset> end;
  std::optional<int64_t> lag;        // in records, excluding deleted ones
  std::optional<int64_t> lag_ms;     // the age of the first unread record; 0 if there is none
  std::optional<size_t> member;      // an index into Group::members; of a share group, the first of several
  bool has_nothing_to_read = false;  // the lag consists of transaction markers, aborted records and compacted offsets
};

struct Group {
  std::string name;
  std::string type;           // "classic", "consumer", "share" or "streams"
  std::string protocol_type;  // "consumer", "connect" and so on; may be empty
  std::string state;
  std::string assignor = {};
  BrokerId coordinator = kNoBroker;
  int32_t epoch = -1;                                      // -1 for a classic group
  bool has_members = false;                                // whether `members` could be read
  bool has_offsets = false;                                // whether the committed offsets could be read
  std::optional<Error> error = {};                         // why one of the two could not
  std::vector<client::GroupMember> members = {};           // sorted by client ID, then by ID
  std::map<PartitionKey, GroupPartition> partitions = {};  // those that are assigned or have a committed offset

  // The sum and the maximum over the partitions with a committed offset; nullopt if that of any partition is unknown.
  std::optional<int64_t> lag() const;
  std::optional<int64_t> lag_ms() const;
};

struct GroupsSnapshot {
  std::vector<Group> groups;             // sorted by name; only those that the caller may describe
  std::vector<client::TopicPtr> topics;  // as from read_topics()
  std::vector<std::string> warnings;     // each says why groups may be missing; empty if the list is complete
};

// Reads all groups, or only the group `name`. `times` is the caller's cache (record_times.h), which should be kept between calls;
// if it is null, lag_ms is known only where the lag is 0. Errors: those of read_topics().
Task<Result<GroupsSnapshot>> read_groups(client::Cluster* cluster, RecordTimes* times, std::optional<std::string> name = {});

// Returns the number of records from `committed` to `end` that have not been deleted.
int64_t lag_between(Offset committed, Offset start, Offset end);

// The partitions that the lag of a group omits: they are assigned and may have records, but have no committed offset. The cluster
// does not know a consumer's position in them, so the group's lag is a lower bound, or unknown if it has committed nothing.
inline bool is_uncommitted(const GroupPartition& partition) {
  return !partition.committed && (!partition.end || partition.start != partition.end);
}
// Returns 0 if the committed offsets could not be read.
int64_t count_uncommitted(const Group& group);

}  // namespace weir::admin
