// Executes INSERT, UPDATE, DELETE and COPY FROM: validates all rows, then writes them as records to the table's topic.
//
// Owner: QueryService, on the engine's shard.
//
// Invariants: statements write under the lock of their topic. A plain INSERT shares it. So does a statement that names its keys,
// and it locks those too. Any other UPDATE or DELETE holds all of it, and so does COPY.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/client/producer.h"
#include "weir/engine/generic_plan.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/prepared_queries.h"
#include "weir/engine/query_control.h"
#include "weir/engine/table/keyed_write.h"
#include "weir/engine/table/table_caches.h"
#include "weir/engine/table/table_records.h"

namespace weir::engine {

class ConditionalProducer;

// Runs the query of a statement that writes rows.
class SelectRunner {
 public:
  // A callback that receives rows and returns the number of bytes that it retains for them.
  using Consumer = FunctionRef<Result<size_t>(const columnar::Batch& rows)>;
  // Passes all rows to `consume`, and returns the query's warning.
  // `consume` runs on the query pool, unless it `is_fast` and the batch is small.
  virtual Task<Result<Warnings>> stream_rows(const sql::SelectRows* statement, const PreparedQueries* queries,
                                             QueryControl* control, Consumer consume, bool is_fast) = 0;
  // Applies the setting weir.read_your_writes, as a query of `table` would.
  virtual Task<Result<void>> wait_for_session_writes(std::string table, const Request* request, QueryControl* control) = 0;

 protected:
  ~SelectRunner() = default;
};

class TableWriter {
 public:
  TableWriter(EngineContext& context, CurrentReads deployment, TableCaches& caches, SelectRunner& select_runner)
      : context_(context), deployment_(deployment), caches_(caches), select_runner_(select_runner) {}

  // `prepared` is an InsertRows.
  Task<Result<StatementResult>> write_rows(const sql::Prepared* prepared, const PreparedQueries* queries, QueryControl* control);
  // Returns nullopt if nothing was written, and the statement needs a plan for its values.
  Task<Result<std::optional<StatementResult>>> write_planned(const PlannedWrite* planned, const PreparedQueries* queries,
                                                             QueryControl* control);
  // Blocks the statements of this process that write to the topic, until the result is released.
  Task<Result<std::shared_ptr<const void>>> lock(std::string topic, runtime::StopToken stop);
  // Sets RowRecord::stored. Errors: the broker's error for the first failed record.
  Task<Result<void>> insert_records(std::string topic, std::span<RowRecord> records);
  Task<void> close();

 private:
  struct Topic;
  struct Write;
  enum class Attempt : uint8_t { kDone, kReadAgain, kDeclined };

  std::shared_ptr<Topic> topic_named(const std::string& name);
  std::shared_ptr<ConditionalProducer> producer_for(Topic& topic, const client::TopicPtr& metadata);
  // Valid until the catalog changes. Errors: kNotFound if the table was dropped or replaced after the statement was planned.
  Result<const streams::SourceDefinition*> definition_of(const sql::InsertRows& insert) const;
  Task<Result<void>> write_any(Write* write);
  // Releases the locks.
  static Result<StatementResult> finish(Write& write, const std::string& tag, const Result<void>& written);
  // Runs the statement's query, and validates all records.
  Task<Result<std::vector<RowRecord>>> records_of(Write* write);
  // The last checks before `records` are written.
  Task<Result<void>> prepare_to_store(Write* write, std::span<const RowRecord> records);
  // Runs the statement again for the rows that another process or a producer has changed meanwhile.
  Task<Result<void>> change_rows(Write* write);
  // Lets other statements write meanwhile, as those of other nodes do. Errors: 55006 if `stored_at` is too long ago.
  Task<Result<void>> pause_after_conflict(Write* write, MonoTime stored_at);

  // table_writer_keys.cc
  Task<Result<void>> insert_conditionally(Write* write);
  // These two return false if nothing was written, and the statement needs change_rows().
  Task<Result<bool>> change_row(Write* write, const RowChange* change);
  Task<Result<bool>> write_keys(Write* write, KeyedWrite* keyed);
  Task<Result<Attempt>> attempt_keys(Write* write, KeyedWrite* keyed, TableState* state, bool is_current);
  Task<Result<TableState>> read_table_state(Write* write);
  // Takes the snapshot of `state`.
  Task<Result<void>> find_existing_rows(Write* write, ExistingRows* existing, TableState* state);
  Task<Result<void>> copy_new_keys(Write* write);

  EngineContext& context_;
  const CurrentReads deployment_;
  TableCaches& caches_;
  SelectRunner& select_runner_;
  std::unique_ptr<client::Producer> producer_;  // created with the first row
  const rpc::Lane lane_ = context_.cluster.own_lane();
  std::map<std::string, std::shared_ptr<Topic>> topics_;
};

}  // namespace weir::engine
