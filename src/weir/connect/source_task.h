// Runs a source connector: writes each batch and its checkpoint in one Kafka transaction, and retries after errors.
//
// Owner: engine::ConnectorSources.
//
// Shard: runs on the engine's shard.
//
// Invariants:
// - The transactional ID depends only on the source's name, and all state is in the checkpoint (source_topics.h). Any process can
//   therefore continue the source, and fences the previous one when it does.
// - The connector is opened only after the previous writer's transaction has ended, and a position is acknowledged only after it
//   has been committed.
// - A task that finds another writer's checkpoint in place of its own stops, so two tasks never keep fencing each other.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "weir/connect/retry.h"
#include "weir/connect/source_topics.h"
#include "weir/runtime/wait_queue.h"

namespace weir::client {
class Transaction;
}

namespace weir::connect {

struct SourceSpec {
  std::string name;
  streams::ConnectorOptions options;
  std::vector<SourceTable> tables;  // as in SourceStart; the entry of a source without tables has no columns
};

class SourceTask final : private CommittedRecords {
 public:
  // `context`, `cluster` and `status` outlive the task.
  SourceTask(Context& context, client::Cluster& cluster, SourceSpec spec, Status& status);

  // Returns after a stop request or a permanent error.
  Task<void> run(runtime::StopToken stop);
  // Resolves when the request is in a committed position. Errors: kDeadlineExceeded and kCancelled; the request then remains
  // pending for as long as the task runs.
  Task<Result<void>> request_snapshot(size_t table, client::Patience patience);

 private:
  Task<Result<void>> scan(size_t table, Visitor* visitor, runtime::StopToken stop) override;
  // These return only with an error.
  Task<Result<void>> attempt(runtime::StopToken stop);
  Task<Result<void>> copy(SourceConnector* connector, client::Transaction* transaction, runtime::StopToken stop);
  // Takes the transactional ID, reads the checkpoint and commits it under this task's name. Returns the IDs of the topics.
  Task<Result<std::vector<std::string>>> take_over(client::Transaction* transaction, runtime::StopToken stop);
  // Commits `batch` and `checkpoint_`, and begins the next transaction.
  Task<Result<void>> commit(client::Transaction* transaction, const SourceBatch* batch, runtime::StopToken stop);
  client::Patience within(Duration time_max, runtime::StopToken stop) const;

  Context& context_;
  client::Cluster& cluster_;
  const SourceSpec spec_;
  Status& status_;
  Retry retry_;
  const std::string writer_;
  bool has_written_ = false;
  Checkpoint checkpoint_;
  std::set<size_t> snapshots_;  // the tables whose request is not in a committed position yet
  runtime::WaitQueue committed_;
};

}  // namespace weir::connect
