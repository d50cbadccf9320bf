// The dataflow of CREATE SINK: turns the changes of a plan's result into records of a topic.
//
// - If the sink has a key, an inserted or updated row is written as an upsert for that key, and a deleted row as a tombstone.
// - Without a key, the result must be append-only, and each row is one record.
// - A row that the format cannot represent is omitted, and counted like a row whose expression fails.
// - A change that is undone within the same epoch produces no record.
// - A sink that replaces another writes tombstones for the keys that only the old sink has written (sink_keys.h).
// - The sink of a source's dead letters receives finished records instead of rows (source/error_policy.h).
//
// Owner: the job. A SinkWriter sends its records.
//
// Shard: the graph and the encoding of records may run on a worker. The first and the last steps of an epoch do not.
//
// Format: see streams/row_record.h and encode/row_encoder.h. The timestamp of a record is the wall-clock time at the end of its
// epoch.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/graph.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/sink/batch_outbox.h"
#include "weir/streams/sink/keyed_changes.h"
#include "weir/streams/sink/output_notes.h"
#include "weir/streams/sink/sink_definition.h"
#include "weir/streams/sink/sink_keys.h"
#include "weir/streams/sink/sink_record.h"
#include "weir/streams/sink/txn_outbox.h"

namespace weir::streams {

class TopicSink final : public Dataflow {
 public:
  explicit TopicSink(SinkDefinition definition);

  const SinkDefinition& definition() const { return definition_; }
  const Outbox& outbox() const { return *outbox_; }
  // Exactly one of these two is not null.
  BatchOutbox* batch_outbox() { return batch_outbox_; }
  TxnOutbox* txn_outbox() { return txn_outbox_; }

  void set_schema_ids(SchemaIds ids) { outbox_->set_schema_ids(ids); }
  OutputNotes output_notes() const { return OutputNotes(outbox_->notes()); }
  // The ID of the sink's last ResumeRequest, or 0. Set it before the writer starts.
  int64_t resume_id() const { return resume_id_; }
  void set_resume_id(int64_t id) { resume_id_ = id; }

  // Takes over one of the kRanges ranges of the keys that `replaced` has written to the same topic. Call it for each range, and
  // then inherit(), before the first epoch and while the job of `replaced` is not running.
  void inherit_range(const TopicSink& replaced, size_t range);
  // Takes over the keys that `replaced` had yet to write. Returns the same value as can_inherit().
  bool inherit(const TopicSink& replaced);
  // Returns false if rows written by `replaced` could remain in the topic even if the new query does not return them.
  bool can_inherit(const TopicSink& replaced) const;
  // Called once the job has caught up. Inherited keys that the sink has not written by now get tombstones.
  void on_caught_up() { has_caught_up_ = true; }

  const std::string& name() const override { return definition_.name; }
  DataflowKind kind() const override { return DataflowKind::kTopicSink; }
  std::string plan_text() const override;
  IdleDefault idle_default() const override { return definition_.idle_default; }
  const std::vector<std::string>& inputs() const override { return graph_.inputs(); }
  bool reads_column(size_t input, size_t column) const override;
  WorkerCalls worker_calls() const override;
  Step change(size_t input, const Batch& delta) override;
  Step finish_epoch(const Frontier& at) override;
  const std::vector<Batch>& changes() const override { return no_changes_; }
  void publish(const Frontier& at) override {}
  std::vector<Table*> tables() override;
  std::vector<Table*> spillable_tables() override;
  DroppedRowCounts dropped_rows() const override;
  Graph* graph() override { return &graph_; }
  void on_restored() override;
  size_t pending_bytes() const override;
  void limit_buffers(size_t bytes) override;
  void limit_epoch(size_t bytes) override { graph_.limit_epoch(bytes); }
  void release_state() override;
  size_t releasable_bytes() const override { return graph_.table_bytes(); }
  std::optional<uint64_t> backlog_progress() const override;
  bool has_unsynced_output() const override { return outbox_->needs_sync(); }
  void on_durable(uint64_t epoch) override { outbox_->on_durable(epoch); }
  bool needs_epoch(TimestampUs now) const override;
  // The steps of the plan, then the tracked keys with the outbox.
  std::vector<StepStatistics> statistics() const override;

 private:
  enum class Stage : uint8_t { kBegin, kGraph, kKeys, kStaleKeys, kRecords };
  // Performs one step of stage kGraph.
  Step finish_graph_epoch(const Frontier& at);
  // Continues at next_result_row_, and adds the size of the values to `bytes`. Returns false if the step is full before the end.
  bool add_changes(const Batch& delta, size_t& bytes);
  // Adds the records for a change of one key.
  void emit_change(const KeyedChanges::Change& change);
  // Performs one step of stage kKeys.
  Step emit_keyed_changes();
  bool should_delete_stale_keys() const { return has_caught_up_ && !is_held_ && keys_.stale() > 0 && !backlog_progress(); }
  // Performs one step of stage kStaleKeys.
  Step delete_stale_keys();
  // Whether the sink has ever produced a record or opened its topic.
  bool has_started_writing() const;
  void initialize();

  const SinkDefinition definition_;
  Graph graph_;
  std::unique_ptr<Outbox> outbox_;
  BatchOutbox* batch_outbox_ = nullptr;  // one of these two aliases outbox_
  TxnOutbox* txn_outbox_ = nullptr;
  SinkKeys keys_;
  int64_t resume_id_ = 0;
  bool is_initialized_ = false;
  bool has_caught_up_ = false;
  bool is_held_ = false;  // the last epoch
  // Backpressure bounds the unsent records of ordinary epochs, but not those of a release, which may also have been restored.
  bool may_spill_outbox_ = true;
  const std::vector<Batch> no_changes_;
  Stage stage_ = Stage::kBegin;
  std::deque<Batch> results_;     // output of the graph that is not converted to records yet
  uint32_t next_result_row_ = 0;  // of the first batch of results_
  size_t result_bytes_ = 0;
  bool is_graph_finished_ = false;
  size_t backlog_max_bytes_ = SIZE_MAX;
  SinkRecord record_{definition_};
  KeyedChanges changed_;
  TimestampMs now_ms_ = 0;  // of this epoch
  // Since the start.
  DroppedRows unencodable_;
  uint64_t result_rows_ = 0;
  uint64_t records_ = 0;
};

}  // namespace weir::streams
