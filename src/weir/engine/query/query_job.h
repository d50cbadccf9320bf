// The job that maintains the query of a SUBSCRIBE. It computes like a materialized view, but stores neither rows nor a log.
//
// Owner: Subscription, on the engine's shard. Call close() before destruction.
//
// Invariants:
// - Until the inputs have been read to their ends, only an append-only query has output.
// - The job waits for its client, and shares no topic reader, so that this delays nobody else.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "weir/engine/context.h"
#include "weir/engine/query/change_rows.h"
#include "weir/runtime/task_group.h"
#include "weir/sql/prepare.h"
#include "weir/streams/job/job_inputs.h"

namespace weir::engine {

class QueryJob {
 public:
  struct Definition {
    const sql::Subscribe& statement;  // outlives the job, like `text` and `workers`
    std::string_view text;
    runtime::WorkerPool* workers = nullptr;
    std::vector<streams::SourceDefinition> sources = {};
    std::vector<streams::ViewLayout> views = {};
  };

  // `on_change` is called after each epoch, and when the job has ended.
  QueryJob(EngineContext& context, Definition definition, Callback<> on_change);
  ~QueryJob();

  // Sets the view behind Definition::views[index], and its current watermark. Pass null before the view is destroyed.
  void attach(size_t index, streams::View* view, const streams::Watermark& watermark);
  void start();
  Task<void> close();

  // Removes the oldest epoch that has changed the result.
  std::optional<EpochChanges> take();
  bool has_initial_rows() const { return has_initial_rows_; }
  bool is_waiting_for_client() const { return output_bytes_ > streams::kStepBytesMax; }
  // As of the last epoch.
  uint64_t bytes() const { return state_bytes_ + output_bytes_; }
  streams::JobStatus status() const { return job_->status(name_); }
  const std::optional<Error>& failure() const { return failure_; }

 private:
  class Query;

  static Task<void> run(QueryJob* self);
  void on_published();

  const Callback<> on_change_;
  std::string name_ = "the query";
  streams::JobInputs inputs_{[this] { job_->wake(); }};
  std::vector<streams::Watermark> watermarks_;  // by view
  std::deque<EpochChanges> output_;
  uint64_t output_bytes_ = 0;
  uint64_t state_bytes_ = 0;
  bool has_initial_rows_ = false;
  std::optional<Error> failure_;
  runtime::WaitQueue taken_;
  runtime::StopSource stop_;
  Query* query_ = nullptr;  // owned by job_
  std::unique_ptr<streams::Job> job_;
  runtime::TaskGroup running_;
};

}  // namespace weir::engine
