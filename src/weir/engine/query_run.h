// A query that is asked once, while it runs: its plan over views as they stand, over topics up to their present ends, and over
// what the catalog holds, all as one epoch.
//
// Owner    the engine. Shard    the engine's.
// Errors   kInvalidArgument: a row cannot be computed. Those of QueryControl.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "weir/client/cluster.h"
#include "weir/engine/query_control.h"
#include "weir/engine/query_rows.h"
#include "weir/runtime/environment.h"
#include "weir/streams/graph.h"
#include "weir/streams/view/view.h"

namespace weir::engine {

using runtime::Task;

struct QueryOptions {
  size_t ready_max = 0;           // bytes of rows that may wait to be taken before the query waits, too; 0: no bound
  bool prefers_log_order = true;  // false: without ORDER BY, rows always come as they are found
};

class QueryRun {
 public:
  // `question` and `control` outlive it.
  QueryRun(runtime::Environment& env, const sql::SelectRows& statement, QueryControl& control, QueryOptions options);
  ~QueryRun();

  // Names of what the plan reads.
  const std::vector<std::string>& inputs() const { return graph_.inputs(); }
  // Rows of one of them.
  Task<Result<void>> feed(size_t input, const columnar::Batch* rows);
  // Copies the requested rows of a view as they are now; feed_snapshots() feeds them. The job may change the view, or end,
  // meanwhile.
  Result<void> add_snapshot(size_t input, const streams::View& view, const streams::ReadRequest& request);
  Task<Result<void>> feed_snapshots();
  // Reads topics to their ends, or until there are rows enough. `sources`: definitions of all inputs that are topics.
  Task<Result<void>> read(client::Cluster* cluster, std::vector<streams::SourceDefinition> sources);
  // After all input.
  Task<Result<void>> finish();

  // Frees everything, after the query has failed or was stopped.
  void discard();

  const QueryRows& rows() const { return rows_; }
  // As QueryRows::take.
  std::optional<columnar::Batch> take();
  // Resolves when there may be more rows, or somebody tells.
  Task<Result<void>> changed(Deadline deadline);
  // Rows were taken, or it is over.
  void notify() { changed_.notify_all(); }
  // Read of topics so far, and how many there still are; -1: not known.
  uint64_t records() const { return records_; }
  int64_t behind() const { return behind_; }
  // What the rows lack: records that are no rows.
  const std::string& warning() const { return warning_; }
  void warn(std::string_view lines);

 private:
  class Reading;  // a part of the job that reads the topics

  struct Snapshot {
    size_t input;
    columnar::Batch rows;
  };

  // Tells the control how much memory the query holds.
  void measure();
  // One step of the graph.
  streams::Step change(size_t input, const columnar::Batch& rows);
  // Between two steps: waits until there is room for more rows.
  Task<Result<void>> pause();
  void release_graph();
  bool is_backpressured() const { return options_.ready_max > 0 && rows_.ready_bytes() > options_.ready_max; }

  runtime::Environment& env_;
  const sql::SelectRows& statement_;
  QueryControl& control_;
  QueryOptions options_;
  streams::Graph graph_;
  std::vector<streams::Table*> tables_;  // of the graph
  std::deque<Snapshot> snapshots_;
  size_t snapshot_bytes_ = 0;
  QueryRows rows_;
  runtime::WaitQueue changed_;
  uint64_t records_ = 0;
  int64_t behind_ = -1;
  bool is_abandoned_ = false;  // nothing that still comes of topics is wanted
  std::string warning_;
};

}  // namespace weir::engine
