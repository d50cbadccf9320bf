// Runs a source connector: writes each batch and its checkpoint in one Kafka transaction, and retries after errors.
//
// Owner: engine::RunningSource.
//
// Shard: runs on the engine's shard.
//
// Invariants:
// - The transactional ID depends only on the source's name, and all state is in the checkpoint (source_topics.h). Any process can
//   therefore continue the source, and fences the previous one when it does.
// - The connector is opened only after the previous writer's transaction has ended, and a position is acknowledged only after it
//   has been committed.
// - Two tasks never keep fencing each other. A task that finds another writer's checkpoint in place of its own stops; in a group
//   it continues once the group has confirmed that it is the owner.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "weir/connect/retry.h"
#include "weir/connect/source_cuts.h"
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

// Decides which member of a group runs a source.
class SourceOwnership {
 public:
  virtual ~SourceOwnership() = default;
  virtual const std::string& group() const = 0;
  // Resolves once this member may take the source over. If `is_contested`, another process may have fenced it, and only a later
  // decision of the group counts. Errors: kCancelled.
  virtual Task<Result<void>> wait_until_owner(bool is_contested, runtime::StopToken stop) = 0;
};

// Takes the transactional ID of a source, which aborts the open transaction of its writer and rejects all later ones.
Task<Result<void>> fence_source(client::Cluster* cluster, std::string source, client::Patience patience);

class SourceTask final : private CommittedRecords, private SourceFence {
 public:
  // `context`, `cluster`, `status` and `ownership` outlive the task. `ownership` is null outside a group.
  SourceTask(Context& context, client::Cluster& cluster, SourceSpec spec, Status& status, SourceOwnership* ownership);

  const std::vector<SourceTable>& tables() const { return spec_.tables; }
  // Returns after a stop request or a permanent error.
  Task<void> run(runtime::StopToken stop);
  // Resolves when the request is in a committed position. Errors: kDeadlineExceeded and kCancelled; the request then remains
  // pending for as long as the task runs.
  Task<Result<void>> request_snapshot(size_t table, client::Patience patience);

 private:
  Task<Result<void>> scan(size_t table, Visitor* visitor, runtime::StopToken stop) override;
  Task<Result<void>> confirm() override;
  // These return with an error, or if the recoveries have changed and the connector must be opened again.
  Task<Result<void>> attempt();
  Task<Result<void>> copy(SourceConnector* connector);
  Result<std::unique_ptr<SourceConnector>> make_connector();
  // Adds the source to the effects of `recovery`, unless that is zero.
  Task<Result<void>> store_effect(Uuid recovery, RecoveryEffect::Kind kind);
  // Resolves once this task may take the transactional ID.
  Task<Result<void>> wait_for_turn();
  // Takes the transactional ID, reads the checkpoint and commits it under this task's name. Returns the IDs of the topics.
  Task<Result<std::vector<std::string>>> take_over();
  // Finds the ends of the tables' topics, and gives a new source its first cut.
  Task<Result<void>> start_cuts(std::vector<client::TopicPtr> topics, client::Patience patience);
  // Fails if the topic of a table was deleted, which a source that does not write to it would not notice.
  Task<Result<void>> check_topics();
  // Looks for the records of other producers in the topics of the next few tables. Readers' barriers wait until a cut has them.
  Task<void> list_ends();
  // Commits `batch` with its checkpoint.
  Task<Result<void>> store(const SourceBatch* batch);
  // Adds the records to the transaction. With tables, waits for their offsets.
  Task<Result<void>> send_records(const SourceBatch* batch);
  // Commits the transaction with the text of a checkpoint, and begins the next one.
  Task<Result<void>> commit(std::string checkpoint);
  bool has_tables() const { return !spec_.tables.empty() && !spec_.tables.front().columns.empty(); }
  client::Patience within(Duration time_max) const;

  Context& context_;
  client::Cluster& cluster_;
  const SourceSpec spec_;
  Status& status_;
  SourceOwnership* const ownership_;
  Retry retry_;
  const std::string writer_;
  runtime::StopToken stop_;
  client::Transaction* transaction_ = nullptr;  // of the current attempt
  std::pair<size_t, bool> recovery_stage_;      // at its beginning
  bool has_written_ = false;
  bool is_contested_ = false;  // the last attempt was fenced, or its transaction timed out
  Checkpoint checkpoint_;
  SourceCuts cuts_;
  MonoTime next_topic_check_;
  MonoTime next_listing_;
  size_t listed_tables_ = 0;
  std::string committed_text_;  // `checkpoint_` may be ahead of it
  std::set<size_t> snapshots_;  // the tables whose request is not in a committed position yet
  runtime::WaitQueue committed_;
};

}  // namespace weir::connect
