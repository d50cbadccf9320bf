// What a topic sink stores about the records that brokers have acknowledged, in order to notice their loss. Performs no I/O.
//
// Format: rows of the outbox's table `notes`; see docs/formats/epoch-log.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/protocol/weir/recovery_state.h"
#include "weir/streams/job/dataflow_status.h"
#include "weir/streams/source/topic_progress.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class OutputNotes {
 public:
  explicit OutputNotes(Table& notes) : notes_(notes) {}

  // The position after the acknowledged records in a partition of the topic with this ID.
  std::optional<LogPosition> acknowledged(Uuid topic, PartitionIndex partition) const;
  LogPositions all_acknowledged(Uuid topic) const;
  void set_acknowledged(Uuid topic, PartitionIndex partition, LogPosition position);
  // Sets an offset of outbox_notes.h.
  void set_safe_offset(PartitionIndex partition, Offset offset);
  // Removes the safe offsets of the partitions from this one on.
  void remove_safe_offsets(size_t first_partition);

  // The description of a loss that the user has not accepted yet.
  std::optional<std::string> loss() const;
  void set_loss(const std::string& description);
  // Counts a loss, forgets the acknowledged positions, and allows the sink to write to the topic with this ID.
  void accept_loss(const std::string& description, Uuid topic);
  bool is_accepted_topic(Uuid topic) const;
  // The accepted losses; the count may be zero.
  RowIssue accepted_losses() const;

  // Makes the notes that another cluster has stored valid here, and accepts the loss of records beyond the fork.
  std::vector<RecoveryEffect> move_to_fork(const Recovery& recovery, const TopicFork& fork);
  // Whether the batches in flight have a producer ID of that cluster, which may belong to another producer here.
  bool has_foreign_producer() const;

  bool has_resumed(int64_t request_id) const;
  void set_resumed(int64_t request_id);

 private:
  void put(std::string_view key, const std::string& row);

  Table& notes_;
};

}  // namespace weir::streams
