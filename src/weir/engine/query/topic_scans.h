// Reads only the parts of its topics that an ad hoc query needs, and keeps the time bounds that scans have noted.
//
// Owner: QueryService, on the engine's shard.
#pragma once

#include <deque>

#include "weir/engine/context.h"
#include "weir/engine/query/query_run.h"
#include "weir/engine/table/stable_range.h"

namespace weir::engine {

class TopicScans {
 public:
  explicit TopicScans(EngineContext& context) : context_(context) {}

  // As QueryRun::read. Errors: also kSnapshotTooOld.
  Task<Result<void>> read(QueryRun* query, std::vector<streams::SourceDefinition> sources, QueryControl* control);

 private:
  // The ends of the partitions have n rows at `time` or later.
  struct NthTime {
    streams::SourceDefinition ends;
    const sql::SelectRows* query;
    int64_t time;
  };

  // Sets the range of `source`. Returns the bound that it has derived from a limit, if any.
  Task<std::optional<NthTime>> narrow(streams::SourceDefinition* source, sql::SourceScan* scan, QueryRun* query,
                                      QueryControl* control);
  // Runs `nth_time` over ever longer ends of the partitions, until they would be a large part of the scan.
  Task<std::optional<NthTime>> find_nth_time(streams::SourceDefinition source, const sql::SelectRows* nth_time, StableRange log,
                                             QueryControl* control);
  // Returns INT64_MIN if `ends` has fewer than n rows.
  Task<Result<int64_t>> read_nth_time(streams::SourceDefinition ends, const sql::SelectRows* nth_time, QueryControl* control);
  TimeBounds known_bounds(const streams::SourceDefinition& source, const client::Topic& topic) const;

  EngineContext& context_;
  std::deque<TimeBounds> known_;  // the most recently used first
};

}  // namespace weir::engine
