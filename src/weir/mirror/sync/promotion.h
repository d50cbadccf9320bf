// Decides when topics change their phase, and which offsets are copied. All functions are pure.
#pragma once

#include "weir/admin/mirrors.h"
#include "weir/client/coordinator.h"

namespace weir::mirror {

inline constexpr Duration kSourceIdleTime = 5s;

using PartitionOffsets = std::map<client::PartitionKey, Offset>;

struct SourceEnd {
  Offset offset = kNoOffset;
  MonoTime since;           // when the first response with this offset arrived
  bool is_current = false;  // whether the last request returned it
  bool is_idle = false;
  bool has_open_transaction = false;
};
using SourceEnds = std::map<client::PartitionKey, SourceEnd>;

// Records the high watermarks, and the last stable offsets that were read before them. Other partitions keep their last offset.
void observe_ends(SourceEnds& ends, const PartitionOffsets& stable, const PartitionOffsets& high, MonoTime asked,
                  MonoTime received);

// Why `topics` cannot be promoted without --force; empty if they can.
std::string promotion_obstacles(const std::vector<admin::MirrorTopicStatus>& topics, const SourceEnds& ends);

// Whether a topic that is being promoted is not ready to become writable.
bool has_incomplete_stop(const MirrorDefinition& mirror, const std::vector<admin::MirrorTopicStatus>& topics);
// The phase changes that need no command, by topic name.
std::map<std::string, MirrorPhase> due_phases(const MirrorDefinition& mirror,
                                              const std::vector<admin::MirrorTopicStatus>& topics);
// Those of the command truncate.
std::map<std::string, MirrorPhase> truncation_phases(const std::vector<admin::MirrorTopicStatus>& topics);

// The local high watermarks of the partitions whose offsets mean the same as on the source.
PartitionOffsets commit_limits(const std::vector<admin::MirrorTopicStatus>& topics, const SourceEnds& ends);
// A source's leader epoch would block Java consumers, and an offset beyond the limit would skip the records written after a
// forced promotion.
client::CommittedOffsets translate_offsets(const client::CommittedOffsets& source, const PartitionOffsets& limits);

// For the topics that are due to leave a phase other than kMirroring. A local offset beyond these would skip later records.
PartitionOffsets common_ends(const std::vector<admin::MirrorTopicStatus>& topics, const std::map<std::string, MirrorPhase>& due);
// The warnings of the partitions that are due to be promoted.
std::vector<admin::MirrorSkip> missing_records(const std::vector<admin::MirrorTopicStatus>& topics,
                                               const std::map<std::string, MirrorPhase>& due);

}  // namespace weir::mirror
