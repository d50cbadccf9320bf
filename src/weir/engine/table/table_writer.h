// Executes INSERT, UPDATE, DELETE and COPY FROM: validates all rows, then writes them as records to the table's topic.
//
// Owner: QueryService, on the engine's shard.
//
// Invariants: statements write under the lock of their topic. INSERT shares it; UPDATE, DELETE and COPY hold all of it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/client/producer.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/prepared_queries.h"
#include "weir/engine/query_control.h"
#include "weir/engine/table/table_caches.h"
#include "weir/engine/table/table_records.h"

namespace weir::engine {

// Runs the query of a statement that writes rows.
class SelectRunner {
 public:
  // A callback that receives rows and returns the number of bytes that it retains for them.
  using Consumer = FunctionRef<Result<size_t>(const columnar::Batch& rows)>;
  // Passes all rows to `consume`, and returns the query's warning.
  // `consume` runs on the query pool, unless it `is_fast` and the batch is small.
  virtual Task<Result<Warnings>> stream_rows(const sql::SelectRows* statement, const PreparedQueries* queries,
                                             QueryControl* control, Consumer consume, bool is_fast) = 0;

 protected:
  ~SelectRunner() = default;
};

class TableWriter {
 public:
  TableWriter(EngineContext& context, CurrentReads deployment, TableCaches& caches, SelectRunner& select_runner)
      : context_(context), deployment_(deployment), caches_(caches), select_runner_(select_runner) {}

  // UPDATE and DELETE lock the table at this process. So does the write of COPY, whose open transaction would hide the rows of a
  // concurrent INSERT. `prepared` is an InsertRows.
  Task<Result<StatementResult>> write_rows(const sql::Prepared* prepared, const PreparedQueries* queries, QueryControl* control);
  // Blocks the statements of this process that write to the topic, until the result is released.
  Task<Result<std::shared_ptr<const void>>> lock(std::string topic, runtime::StopToken stop);
  // Sets RowRecord::stored. Errors: the broker's error for the first failed record.
  Task<Result<void>> insert_records(std::string topic, std::span<RowRecord> records);
  Task<void> close();

 private:
  struct Topic;
  struct Write;

  std::shared_ptr<Topic> topic_named(const std::string& name);
  // Errors: kNotFound if the table was dropped or replaced after the statement was planned.
  Result<streams::SourceDefinition> definition_of(const sql::InsertRows& insert) const;
  Task<Result<void>> write_locked(Write* write, Topic* topic);
  // Runs the statement's query, and validates all records.
  Task<Result<std::vector<RowRecord>>> records_of(Write* write);
  // Runs the statement again for the rows that another process or a producer has changed meanwhile.
  Task<Result<void>> change_rows(Write* write, Topic* topic);

  EngineContext& context_;
  const CurrentReads deployment_;
  TableCaches& caches_;
  SelectRunner& select_runner_;
  std::unique_ptr<client::Producer> producer_;  // created with the first row
  const rpc::Lane lane_ = context_.cluster.own_lane();
  std::map<std::string, std::shared_ptr<Topic>> topics_;
};

}  // namespace weir::engine
