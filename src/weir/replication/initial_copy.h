// Tracks whether a replica is still copying the log for the first time, and from which broker.
//
// Replicas compact independently. One may still have a record while another has removed both that record and its tombstone or
// abort marker. A new replica that copied the first part from one and the rest from the other would keep the record for good, so
// the initial copy of a compacted log starts again when its source changes. Afterward the other replicas retain whatever this
// one lacks; see docs/internals/replication.md.
//
// Owner: Partition. The class does no I/O.
//
// Shard: the shard that owns the partition.
//
// Invariants: a replica that has all committed records, as ISR members do, is never restarted.
#pragma once

#include "weir/base/ids.h"

namespace weir::replication {

class InitialCopy {
 public:
  // The source of the records that the log already has is unknown.
  void begin() {
    is_active_ = true;
    source_ = kNoBroker;
  }
  void finish() { is_active_ = false; }
  bool is_active() const { return is_active_; }

  // A successful Fetch response, before it is applied to the local log.
  struct Response {
    BrokerId leader;
    Offset leader_high_watermark;
    Offset local_start;
    Offset local_end;
  };
  // Whether the local log must be emptied instead of applying `response`.
  bool must_restart(const Response& response) const {
    return is_active_ && response.leader != source_ && response.local_start < response.local_end &&
           response.local_end < response.leader_high_watermark;
  }
  // Call when `response` is accepted, with the offsets that the log has afterward.
  void on_copied(const Response& response) {
    source_ = response.leader;
    if (response.local_end >= response.leader_high_watermark) is_active_ = false;
  }

 private:
  bool is_active_ = false;
  BrokerId source_ = kNoBroker;
};

}  // namespace weir::replication
