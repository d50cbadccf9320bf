// The caches of the keyed tables and sources that queries at this process have read recently (table_cache.h).
//
// Owner: QueryService, on the engine's shard. Call close() before destruction.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/engine/catalog/object_store.h"
#include "weir/engine/table/stable_range.h"
#include "weir/runtime/task_group.h"

namespace weir::engine {

class TableCache;

// A source that a plan reads.
struct TableRead {
  std::string name;
  columnar::SchemaPtr schema;
  std::vector<size_t> columns;  // ascending
  bool is_cacheable = false;    // the plan reads only the current row of each key
};
std::vector<TableRead> table_reads_of(const streams::PlanNode& plan);
// Returns `plan` with a kView leaf in place of each kUpsert step over one of these sources.
streams::PlanPtr with_cached_tables(const streams::PlanPtr& plan, const std::vector<std::string>& names);

struct CachedTable {
  std::string name;
  std::shared_ptr<const streams::ViewSnapshot> rows;
  uint64_t bad_records = 0;  // as in JobStatus
  std::string last_bad_record = {};
  std::vector<streams::RowIssue> issues = {};
};

class TableCaches {
 public:
  TableCaches(EngineContext& context, const ObjectStore& store) : context_(context), store_(store) {}

  // Identifies the present moment.
  uint64_t ticket() { return ++tickets_; }
  // Returns snapshots with every record that was committed before `ticket`, or before the call if it is 0. The caller replays the
  // sources that the result omits, which also gives their errors. The tables of one database are at one cut, or all omitted.
  // For `query`, see query_snapshots.h.
  Task<std::vector<CachedTable>> read(const std::vector<TableRead>* reads, uint64_t ticket, runtime::StopToken stop,
                                      const sql::SelectRows* query = nullptr);
  // Offsets below which a later read with `ticket`, or a replay, has every record of `table`.
  Task<Result<StableRange>> stable_offsets(std::string table, uint64_t ticket, runtime::StopToken stop);
  // These two are described in table_cache.h. The first one does not wait.
  std::optional<TableState> recent_state(const std::string& table);
  Task<Result<TableState>> current_state(std::string table, uint64_t ticket, runtime::StopToken stop);
  // The view of the table's running cache job, or null. It does not wait, and counts as a use of the cache.
  streams::View* current_view(const std::string& table);
  // Adds a failed cache as the cause, if the replay of one of `tables` has run out of memory.
  Error with_cache_failure(Error error, const std::vector<std::string>& tables) const;
  Task<void> close();

 private:
  using CachePtr = std::shared_ptr<TableCache>;

  // Null unless `name` is a source with a key.
  CachePtr cache_of(const std::string& name);
  // Null unless the table has a cache already.
  TableCache* existing_cache(const std::string& name);
  // Whether the cache stays while it is idle.
  bool is_kept(const std::string& name) const;
  void follow_catalog();
  static Task<void> maintain(TableCaches* self);

  EngineContext& context_;
  const ObjectStore& store_;
  const rpc::Lane lane_ = context_.cluster.own_lane();
  uint64_t catalog_version_ = 0;
  uint64_t tickets_ = 0;
  std::map<std::string, CachePtr> caches_;
  bool is_maintained_ = false;
  runtime::TaskGroup tasks_{context_.env.executor};
};

}  // namespace weir::engine
