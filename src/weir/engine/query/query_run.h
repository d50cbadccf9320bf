// One execution of an ad hoc query. It runs the plan as a single epoch over snapshots of views, over topics up to their current
// end offsets, and over system tables.
//
// Owner: QueryService or a Cursor.
//
// Shard: runs on the engine's shard. Its QueryComputation belongs to a thread of the query pool during each slice.
//
// Errors: kInvalidArgument if a row cannot be computed. Also propagates errors from QueryControl.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "weir/client/cluster.h"
#include "weir/engine/query/query_computation.h"
#include "weir/engine/query/time_bounds.h"
#include "weir/engine/query_control.h"
#include "weir/engine/warning.h"
#include "weir/engine/warnings.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task_group.h"

namespace weir::streams {
class Dataflow;
class Job;
class SchemaRegistries;
}  // namespace weir::streams

namespace weir::engine {

struct QueryOptions {
  size_t ready_max = 0;           // the query waits while more bytes than this are ready; 0 means no limit
  bool prefers_log_order = true;  // if false, unordered rows are returned as they are found
  bool is_analyzed = false;       // see QueryComputation
};

class QueryRun {
 public:
  // `statement` and `control` outlive this object.
  QueryRun(runtime::Environment& env, const sql::SelectRows& statement, QueryControl& control, QueryOptions options);
  ~QueryRun();

  const sql::SelectRows& statement() const { return statement_; }
  // The names of the relations that the plan reads.
  const std::vector<std::string>& inputs() const { return inputs_; }
  // Adds rows of one input.
  void feed(size_t input, columnar::Batch rows) { computation_.add_rows({input, std::move(rows)}); }
  // Not while another call is in progress.
  QueryComputation& computation() { return computation_; }
  // Reads topics to their end offsets, or until there are enough rows. `sources` defines all inputs that are topics.
  // Unless `consumer` is null, it receives the records instead of the plan.
  Task<Result<void>> read(client::Cluster* cluster, streams::SchemaRegistries* schemas,
                          std::vector<streams::SourceDefinition> sources, std::unique_ptr<streams::Dataflow> consumer);
  // By input. read() extends them, and removes them if it has skipped rows that another query might see.
  std::map<std::string, TimeBounds>& time_bounds() { return time_bounds_; }
  // Completes the query after all input has been fed.
  Task<Result<void>> finish();

  // Frees all query state. Called after the query has failed or was stopped.
  void discard();

  const columnar::SchemaPtr& schema() const { return schema_; }
  bool has_ready() const { return !ready_.is_empty(); }
  // As of the last slice.
  size_t bytes() const { return computation_bytes_ + ready_.bytes(); }
  // All remaining rows, after finish(). They still count as the query's memory.
  ReadyRows take_all() { return std::exchange(ready_, {}); }
  // See ReadyRows::take.
  std::optional<columnar::Batch> take();
  // Resolves when more rows may be ready, or on notify().
  Task<Result<void>> wait_for_change(Deadline deadline);
  // Wakes waiters after rows were taken or the query has ended.
  void notify() { changed_.notify_all(); }
  // The number of records read from topics so far, and the number left (-1 if unknown).
  uint64_t records() const { return records_; }
  int64_t remaining_records() const { return remaining_records_; }
  // Warnings that the result is incomplete, for example because records were skipped.
  const Warnings& warnings() const { return warnings_; }
  const std::vector<Warning>& warning_objects() const { return warning_objects_; }
  void warn(std::string_view text);
  void warn(const Warning& warning);
  void warn(const Warnings& more) { warnings_.append_range(more); }
  void warn_of_bad_records(uint64_t count, std::string_view last, const std::vector<streams::RowIssue>& issues);
  // `remedy` continues the warning about skipped records.
  void set_skipped_records_remedy(std::string remedy) { skipped_records_remedy_ = std::move(remedy); }
  // For a user who may not read the topics: a skipped record may have been replaced or deleted since.
  void hide_skipped_records() { hides_skipped_records_ = true; }
  // Makes read() omit the superseded records of these topics.
  void set_current_row_topics(std::vector<std::string> topics) { current_row_topics_ = std::move(topics); }

 private:
  class TopicInput;  // the dataflow of the job that reads the topics

  Task<Result<void>> run_slice();
  // Runs slices until the input so far is processed, and waits while the client does not fetch.
  Task<Result<void>> compute();
  // Passes the records of `job` to the plan, until it has ended. Stops it through `enough`.
  Task<Result<void>> follow(const streams::Job* job, const runtime::TaskGroup* reading, runtime::StopSource* enough);
  // Charges the records that were read but not yet processed. `job` is null once it has ended.
  void count_read_ahead(const streams::Job* job);
  bool is_backpressured() const { return options_.ready_max > 0 && ready_.bytes() > options_.ready_max; }

  runtime::Environment& env_;
  const sql::SelectRows& statement_;
  QueryControl& control_;
  QueryOptions options_;
  QueryComputation computation_;
  const std::vector<std::string> inputs_ = computation_.inputs();
  const columnar::SchemaPtr schema_ = computation_.rows().schema();
  size_t computation_bytes_ = 0;
  std::vector<ViewReading::Rows> arrived_;  // from topics
  size_t arrived_bytes_ = 0;
  size_t input_bytes_ = 0;  // of the records that the computation has taken from `arrived_`, and may still hold
  std::map<std::string, TimeBounds> time_bounds_;
  ReadyRows ready_;
  runtime::WaitQueue changed_;
  uint64_t records_ = 0;
  std::string skipped_records_remedy_;
  bool hides_skipped_records_ = false;
  std::vector<std::string> current_row_topics_;
  int64_t remaining_records_ = -1;
  bool discards_input_ = false;  // further records are discarded
  Warnings warnings_;
  std::vector<Warning> warning_objects_;
};

}  // namespace weir::engine
