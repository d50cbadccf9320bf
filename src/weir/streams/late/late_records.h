// The dataflow that stores the late records of one view, sink or alert, its reader, until they are in the late topics of their
// sources. It follows the reader in the job and has the same name, so its tables are stored, renamed and split off with the
// reader's. It has no plan text, so it can be added and removed at any start.
//
// Owner: the job. An IdempotentSinkWriter sends the records of each of sinks().
//
// Shard: runs on the job's shard.
//
// Invariants: a letter is stored in the epoch in which its record was late, so it is written exactly once.
#pragma once

#include <deque>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "weir/streams/job/dataflow.h"
#include "weir/streams/late/origin_tracer.h"
#include "weir/streams/sink/topic_sink.h"

namespace weir::streams {

class LateRecords final : public Dataflow {
 public:
  // The last of `earlier` is the reader, and the others include the views that it reads.
  LateRecords(std::span<const std::unique_ptr<Dataflow>> earlier, const LateSpec& spec);

  // One for each route. Only their outboxes are used.
  const std::vector<std::unique_ptr<TopicSink>>& sinks() const { return sinks_; }
  // Sets the dataflows of all jobs that read the reader, if that is a view.
  void set_view_readers(const std::vector<std::string>& names) { tracer_.log().set_readers(names); }

  const std::string& name() const override { return name_; }
  std::string plan_text() const override { return ""; }
  const std::vector<std::string>& inputs() const override { return no_inputs_; }
  Step change(size_t /*input*/, const Batch& /*delta*/) override { return Step::kDone; }
  Step finish_epoch(const Frontier& at) override;
  const std::vector<Batch>& changes() const override { return no_changes_; }
  void publish(const Frontier& at) override { tracer_.log().publish(at); }
  std::vector<Table*> tables() override;
  void on_restored() override;
  size_t pending_bytes() const override;
  void limit_buffers(size_t bytes) override;
  std::optional<uint64_t> backlog_progress() const override;
  bool has_unsynced_output() const override;
  void on_durable(uint64_t epoch) override;
  bool needs_epoch(TimestampUs now) const override;

 private:
  // A position in the OriginLog of another job, which that job needs to keep until `epoch` is durable.
  struct UnsyncedPosition {
    uint64_t epoch;
    OriginLog* log;
    int64_t number;
  };
  void begin_epoch(uint64_t epoch, TimestampMs now);
  int64_t stored_position(size_t input) const;

  const std::string name_;
  OriginTracer tracer_;
  std::vector<bool> is_in_other_job_;  // by input of the reader
  std::vector<std::unique_ptr<TopicSink>> sinks_;
  Table positions_{"late positions", Table::Order::kHashed};
  std::deque<UnsyncedPosition> unsynced_;
  size_t backlog_bytes_max_ = BatchOutbox::kBacklogBytes;
  bool is_finishing_ = false;
  const std::vector<std::string> no_inputs_;
  const std::vector<Batch> no_changes_;
};

}  // namespace weir::streams
