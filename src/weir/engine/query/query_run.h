// One execution of an ad hoc query. It runs the plan as a single epoch over snapshots of views, over topics up to their current
// end offsets, and over system tables.
//
// Owner: QueryService or a Cursor.
//
// Shard: runs on the engine's shard.
//
// Errors: kInvalidArgument if a row cannot be computed. Also propagates errors from QueryControl.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "weir/client/cluster.h"
#include "weir/engine/query/query_rows.h"
#include "weir/engine/query_control.h"
#include "weir/runtime/environment.h"
#include "weir/streams/graph.h"
#include "weir/streams/view/view.h"

namespace weir::streams {
class Dataflow;
class SchemaRegistries;
}  // namespace weir::streams

namespace weir::engine {

using runtime::Task;

struct QueryOptions {
  size_t ready_max = 0;           // the query waits while more bytes than this are ready; 0 means no limit
  bool prefers_log_order = true;  // if false, unordered rows are returned as they are found
  bool is_analyzed = false;       // rows are counted and discarded, and statistics() is set
};

class QueryRun {
 public:
  // `statement` and `control` outlive this object.
  QueryRun(runtime::Environment& env, const sql::SelectRows& statement, QueryControl& control, QueryOptions options);
  ~QueryRun();

  // The names of the relations that the plan reads.
  const std::vector<std::string>& inputs() const { return graph_.inputs(); }
  // Feeds rows of one input.
  Task<Result<void>> feed(size_t input, const columnar::Batch* rows);
  // Takes a snapshot of the requested rows of a view, for feed_snapshots(). The snapshot stays valid if the view changes or its
  // job ends. A view that has spilled may not fit into memory, so its rows are fed at once instead.
  Result<void> add_snapshot(size_t input, const streams::View& view, const streams::ReadRequest& request);
  Task<Result<void>> feed_snapshots();
  // Reads topics to their end offsets, or until there are enough rows. `sources` defines all inputs that are topics.
  // Unless `consumer` is null, it receives the records instead of the plan.
  Task<Result<void>> read(client::Cluster* cluster, streams::SchemaRegistries* schemas,
                          std::vector<streams::SourceDefinition> sources, std::unique_ptr<streams::Dataflow> consumer);
  // Completes the query after all input has been fed.
  Task<Result<void>> finish();

  // Frees all query state. Called after the query has failed or was stopped.
  void discard();

  const QueryRows& rows() const { return rows_; }
  // See QueryRows::take.
  std::optional<columnar::Batch> take();
  // Resolves when more rows may be ready, or on notify().
  Task<Result<void>> wait_for_change(Deadline deadline);
  // Wakes waiters after rows were taken or the query has ended.
  void notify() { changed_.notify_all(); }
  // The number of records read from topics so far, and the number left (-1 if unknown).
  uint64_t records() const { return records_; }
  int64_t remaining_records() const { return remaining_records_; }
  // With QueryOptions::is_analyzed, after finish().
  const std::vector<streams::StepStatistics>& statistics() const { return statistics_; }
  uint64_t discarded_rows() const { return discarded_rows_; }
  // Warnings that the result is incomplete, for example because records were skipped.
  const std::string& warning() const { return warning_; }
  void warn(std::string_view lines);
  // `remedy` continues the warning about skipped records.
  void set_skipped_records_remedy(std::string remedy) { skipped_records_remedy_ = std::move(remedy); }

 private:
  class TopicInput;  // the dataflow of the job that reads the topics

  struct Snapshot {
    size_t input;
    columnar::Batch rows;
  };

  // Reports the query's memory to its QueryControl.
  void update_memory_usage();
  // Runs one step of the graph.
  streams::Step change(size_t input, const columnar::Batch& rows);
  // Called between two steps. Waits until there is room for more rows.
  Task<Result<void>> wait_for_capacity();
  void release_graph();
  void discard_analyzed_rows();
  bool needs_input() const { return !control_.is_stopped() && !rows_.is_limit_reached(); }
  bool is_backpressured() const { return options_.ready_max > 0 && rows_.ready_bytes() > options_.ready_max; }

  runtime::Environment& env_;
  const sql::SelectRows& statement_;
  QueryControl& control_;
  QueryOptions options_;
  streams::Graph graph_;
  std::vector<streams::Table*> tables_;  // the tables of graph_
  std::deque<Snapshot> snapshots_;
  size_t snapshot_bytes_ = 0;
  QueryRows rows_;
  runtime::WaitQueue changed_;
  uint64_t records_ = 0;
  std::string skipped_records_remedy_;
  int64_t remaining_records_ = -1;
  bool discards_input_ = false;  // further records are discarded
  std::string warning_;
  std::vector<streams::StepStatistics> statistics_;
  uint64_t discarded_rows_ = 0;
};

}  // namespace weir::engine
