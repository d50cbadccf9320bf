// Executes INSERT, UPDATE, DELETE and COPY FROM: validates all rows, then writes them as records to the table's topic.
//
// Owner: QueryService, on the engine's shard.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/client/producer.h"
#include "weir/engine/catalog/object_store.h"
#include "weir/engine/prepared_queries.h"
#include "weir/engine/query_control.h"
#include "weir/engine/table/table_records.h"
#include "weir/runtime/semaphore.h"

namespace weir::engine {

// Runs the query of a statement that writes rows.
class SelectRunner {
 public:
  // A callback that receives rows and returns the number of bytes that it retains for them.
  using Consumer = FunctionRef<Result<size_t>(const columnar::Batch& rows)>;
  // Passes all rows to `consume`, and returns the query's warning.
  virtual Task<Result<std::string>> stream_rows(const sql::SelectRows* statement, const PreparedQueries* queries,
                                                QueryControl* control, Consumer consume) = 0;

 protected:
  ~SelectRunner() = default;
};

class TableWriter {
 public:
  TableWriter(EngineContext& context, const ObjectStore& store, SelectRunner& select_runner)
      : context_(context), store_(store), select_runner_(select_runner) {}

  // UPDATE and DELETE run exclusively, so only other producers can change a row between their read and their write. So does the
  // write of COPY, whose open transaction would hide the rows of a concurrent INSERT. `prepared` is an InsertRows.
  Task<Result<StatementResult>> write_rows(const sql::Prepared* prepared, const PreparedQueries* queries, QueryControl* control);
  Task<void> close();

 private:
  static constexpr int64_t kInsertsMax = 1000;  // concurrent INSERT statements

  // Errors: kNotFound if the table was dropped or replaced after the statement was planned.
  Result<streams::SourceDefinition> definition_of(const sql::InsertRows& insert) const;
  // `warning` receives the warning of the statement's query.
  Task<Result<uint64_t>> write_rows_locked(const sql::InsertRows* insert, const PreparedQueries* queries, QueryControl* control,
                                           std::string* warning);
  // Resolves when all records are stored. Errors: the broker's error for the first failed record, with the number stored.
  Task<Result<void>> write_records(std::string topic, std::vector<RowRecord> records);

  EngineContext& context_;
  const ObjectStore& store_;
  SelectRunner& select_runner_;
  std::unique_ptr<client::Producer> producer_;  // created with the first row
  runtime::Semaphore writing_{kInsertsMax};
};

}  // namespace weir::engine
