// The dataflow of a sink with a connector: passes the changes of a plan's result to a CommitOutbox.
//
// A sink that can resume from offsets does not know which records to skip until its writer has reached the target. It holds its
// input in a table meanwhile, so that the other dataflows of the job continue.
//
// Owner: the job. A ConnectorSinkWriter sends its commits.
//
// Shard: runs on the job's shard, except for change(), which does not touch the outbox.
//
// Format: the tables of the plan and of the outbox, and "held input": a sequence number -> the input's index, and a batch.
// After a gap, an entry can instead have UINT64_MAX, zero rows, and the partition, offset and topic ID at which the source
// continued.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "weir/connect/sink/commit_outbox.h"
#include "weir/connect/sink/source_offsets.h"
#include "weir/streams/graph.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/resume_request.h"
#include "weir/streams/sink/sink_definition.h"

namespace weir::connect {

class ConnectorSink final : public streams::Dataflow {
 public:
  // `sources` are those of the job. `spill_max` and `spill_dir` are JobOptions::spill_max and JobOptions::dir.
  ConnectorSink(streams::SinkDefinition definition, const std::vector<streams::SourceDefinition>& sources, uint64_t spill_max,
                std::string spill_dir = {});

  const streams::SinkDefinition& definition() const { return definition_; }
  CommitOutbox& outbox() { return outbox_; }
  const CommitOutbox& outbox() const { return outbox_; }
  // The rows that the target does not have yet, including those of held input.
  uint64_t unsent_rows() const { return outbox_.unsent_rows() + published_held_rows_; }
  // Called after an epoch in which the job has reached the end of the inputs.
  void on_caught_up();
  // The memory that the writer's connector may use, and does use. An epoch is needed to report a change to the job.
  size_t connector_bytes_max() const { return buffer_bytes_; }
  void set_connector_bytes(size_t bytes);
  uint64_t spill_max() const { return spill_max_; }
  const std::string& spill_dir() const { return spill_dir_; }
  // Call it before the job runs. `recoveries` outlives the sink. `resume` is its last RESUME; its ID is the time, or 0.
  void set_recoveries(const Recoveries& recoveries, bool has_lost_state, streams::ResumeRequest resume);
  // Whether a recovery has brought the sink back without its state.
  bool has_lost_state() const { return has_lost_state_; }
  const streams::ResumeRequest& resume() const { return resume_; }
  // Empty if the sink cannot resume.
  const std::vector<InputStart>& source_starts() const { return source_starts_; }

  const std::string& name() const override { return definition_.name; }
  std::string plan_text() const override;
  streams::IdleDefault idle_default() const override { return definition_.idle_default; }
  const std::vector<std::string>& inputs() const override { return graph_.inputs(); }
  bool reads_column(size_t input, size_t column) const override;
  streams::WorkerCalls worker_calls() const override { return streams::WorkerCalls::kChange; }
  streams::Step change(size_t input, const columnar::Batch& delta) override;
  streams::Step finish_epoch(const streams::Frontier& at) override;
  const std::vector<columnar::Batch>& changes() const override { return no_changes_; }
  void publish(const streams::Frontier& at) override { published_held_rows_ = held_rows_; }
  std::vector<streams::Table*> tables() override;
  std::vector<streams::Table*> spillable_tables() override;
  streams::DroppedRowCounts dropped_rows() const override { return graph_.dropped_rows(); }
  streams::Graph* graph() override { return &graph_; }
  void on_restored() override;
  void on_repositioned(const streams::Position& position) override;
  size_t pending_bytes() const override { return graph_.pending_bytes() + result_bytes_ + connector_bytes_; }
  void limit_buffers(size_t bytes) override;
  void limit_epoch(size_t bytes) override { graph_.limit_epoch(bytes); }
  void release_state() override;
  size_t releasable_bytes() const override { return graph_.table_bytes(); }
  std::optional<uint64_t> backlog_progress() const override;
  bool has_unsynced_output() const override { return outbox_.needs_sync(); }
  void on_durable(uint64_t epoch) override { outbox_.on_durable(epoch); }
  bool needs_epoch(columnar::TimestampUs now) const override;
  // The steps of the plan, then the outbox.
  std::vector<streams::StepStatistics> statistics() const override;

 private:
  enum class Stage : uint8_t { kBegin, kHeldInput, kGraph, kOutbox };
  // An input of a sink that can resume.
  struct ResumedInput {
    size_t source = 0;  // among those of the job
    columnar::SchemaPtr schema;
    Uuid topic = {};  // zero until an epoch has reported it
  };

  bool knows_offsets() const { return outbox_.has_base() && !outbox_.is_recovered(); }
  void begin_epoch(const streams::Frontier& at);
  streams::Step process_new_rows(size_t input, const columnar::Batch& rows);
  // These perform one step of their stage.
  streams::Step release_held_input();
  streams::Step finish_graph_epoch(const streams::Frontier& at);

  const streams::SinkDefinition definition_;
  const uint64_t spill_max_;
  const std::string spill_dir_;
  streams::Graph graph_;
  CommitOutbox outbox_;
  const std::vector<columnar::Batch> no_changes_;
  size_t buffer_bytes_ = SIZE_MAX;
  size_t connector_bytes_ = 0;
  bool has_new_connector_bytes_ = false;
  bool has_caught_up_ = false;
  Stage stage_ = Stage::kBegin;
  std::deque<columnar::Batch> results_;  // output of the graph that is not in the outbox yet
  size_t result_bytes_ = 0;
  bool is_graph_finished_ = false;
  uint64_t result_rows_ = 0;  // since the start

  const Recoveries* recoveries_ = nullptr;
  bool has_lost_state_ = false;
  streams::ResumeRequest resume_;
  std::vector<ResumedInput> resumed_inputs_;  // empty if the sink cannot resume
  std::vector<InputStart> source_starts_;
  std::optional<SourceOffsets> offsets_;  // nullopt until the outbox knows them
  bool has_new_offsets_ = false;
  std::optional<columnar::Batch> new_rows_;  // the batch that the graph is processing
  streams::Table held_{"held input", streams::Table::Order::kHashed};
  uint64_t first_held_ = 0;
  uint64_t held_rows_ = 0;
  uint64_t published_held_rows_ = 0;
  size_t held_bytes_ = 0;
  size_t released_bytes_ = 0;  // in this epoch
};

}  // namespace weir::connect
