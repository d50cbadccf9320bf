// Reads the committed records of _schemas into a Subjects, on demand. Nothing runs between calls.
//
// Owner: Registry or SchemaReader. Borrows the cluster.
//
// Shard: confined to the cluster's shard. Calls must not overlap.
#pragma once

#include "weir/client/admin.h"
#include "weir/registry/subjects.h"

namespace weir::client {
class Consumer;
}

namespace weir::registry {

client::NewTopic new_schemas_topic();

// Updates `known` to the ID of _schemas. Returns whether it has changed, so that a schema ID may stand for another schema.
// Returns false if no broker responds.
Task<bool> is_schemas_topic_replaced(client::Cluster* cluster, Uuid* known, client::Patience patience);

class TopicReader {
 public:
  explicit TopicReader(client::Cluster& cluster) : cluster_(cluster) {}

  // Reads to the current end of `topic`. With kReadUncommitted, that is the high watermark, so open transactions are awaited;
  // otherwise it is the last stable offset. Errors: kInvalidConfig if the topic has several partitions; those of Consumer.
  Task<Result<void>> catch_up(client::TopicPtr topic, client::Isolation end_by, client::Patience patience);
  // Returns to the state of an empty topic.
  void reset();

  // Complete only if the last catch_up() succeeded.
  const Subjects& subjects() const { return subjects_; }

 private:
  Task<Result<void>> read_until(client::Consumer* consumer, Offset end, client::Patience patience);

  client::Cluster& cluster_;
  Subjects subjects_;
  Uuid topic_id_;
  LeaderEpoch leader_epoch_ = kNoLeaderEpoch;  // the log can have been truncated if it changes
  Offset next_{0};
  MonoTime current_at_;  // the records from next_ on are younger than this, or the read from offset 0 began then
};

}  // namespace weir::registry
