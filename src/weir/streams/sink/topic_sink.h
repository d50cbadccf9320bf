// CREATE SINK as a part of a job: what its plan changes becomes records of a topic.
//
// Owner    the job. Shard    the job's. A SinkCourier carries its records.
// Rules    - with a key, a row is the newest record of its key, and a row that goes leaves a record without a value
//          - without one, rows only come, and each is a record
//          - what an epoch changed and changed back is no record
//          - a sink that replaces another writes tombstones for the keys that only the other has written (sink_keys.h)
// Format   of the records: row_record.h. Their time is the wall clock's when their epoch ended.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/graph.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/sink/batch_outbox.h"
#include "weir/streams/sink/sink_definition.h"
#include "weir/streams/sink/sink_keys.h"
#include "weir/streams/sink/txn_outbox.h"

namespace weir::streams {

class TopicSink final : public Dataflow {
 public:
  explicit TopicSink(SinkDefinition definition);

  const SinkDefinition& definition() const { return definition_; }
  const Outbox& outbox() const { return *outbox_; }
  // One of these: the other is null.
  BatchOutbox* batch_outbox() { return batch_outbox_; }
  TxnOutbox* txn_outbox() { return txn_outbox_; }

  // Takes over the keys that `replaced` has written to the same topic, or still owed to it. Call it before the first epoch, while
  // the job of `replaced` does not run. False: as for can_inherit().
  bool inherit(const TopicSink& replaced);
  // False: rows of `replaced` may stay in the topic although the new query does not have them.
  bool can_inherit(const TopicSink& replaced) const;
  // The job has read its sources to their ends: inherited keys that it has not written by now get tombstones.
  void caught_up() { has_caught_up_ = true; }

  const std::string& name() const override { return definition_.name; }
  std::string plan_text() const override;
  const std::vector<std::string>& inputs() const override { return graph_.inputs(); }
  bool reads_column(size_t input, size_t column) const override;
  Step change(size_t input, const Batch& delta) override { return graph_.change(input, delta); }
  Step settle(const Frontier& at) override;
  const std::vector<Batch>& changes() const override { return no_changes_; }
  void publish(const Frontier& at) override {}
  std::vector<Table*> tables() override;
  RowLosses losses() const override { return graph_.losses(); }
  void restored() override;
  size_t pending_bytes() const override;
  void limit_buffers(size_t bytes) override;
  void release_state() override;
  size_t releasable_bytes() const override { return graph_.table_bytes(); }
  std::optional<uint64_t> backlog_progress() const override;
  bool has_outbox() const override { return outbox_->waits_for_sync(); }
  void durable(uint64_t epoch) override { outbox_->durable(epoch); }
  bool wants_epoch(TimestampUs now) const override { return outbox_->wants_epoch() || deletes_stale_keys(); }

 private:
  enum class Stage : uint8_t { kBegin, kGraph, kKeys, kStaleKeys, kRecords };
  // One step of kGraph.
  Step settle_graph(const Frontier& at);
  void take(const Batch& delta);
  // One step of kKeys.
  Step emit_keyed_changes();
  bool deletes_stale_keys() const { return has_caught_up_ && keys_.stale() > 0 && !backlog_progress(); }
  // One step of kStaleKeys.
  Step delete_stale_keys();
  // Whether it has ever owed a record or opened its topic.
  bool has_begun() const;
  void initialize();

  const SinkDefinition definition_;
  Graph graph_;
  std::unique_ptr<Outbox> outbox_;
  BatchOutbox* batch_outbox_ = nullptr;  // what outbox_ is
  TxnOutbox* txn_outbox_ = nullptr;
  SinkKeys keys_;
  bool is_initialized_ = false;
  bool has_caught_up_ = false;
  const std::vector<Batch> no_changes_;
  Stage stage_ = Stage::kBegin;
  std::deque<Batch> results_;  // of the graph, which are not records yet
  size_t result_bytes_ = 0;
  bool is_graph_settled_ = false;
  size_t backlog_max_bytes_ = SIZE_MAX;
  // Of this epoch: by key, how often each value came and went.
  std::map<std::string, std::vector<std::pair<std::string, int64_t>>> changed_;
  size_t changed_bytes_ = 0;
};

}  // namespace weir::streams
