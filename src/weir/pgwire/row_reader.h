// The rows of one statement, fetched as they are sent.
//
// Owner    a statement that is answered, or a portal.
#pragma once

#include <string>
#include <vector>

#include "weir/pgwire/engine_calls.h"

namespace weir::pgwire {

class RowReader {
 public:
  // Rows that are at hand.
  RowReader(columnar::SchemaPtr columns, const std::vector<std::vector<columnar::Value>>& rows, std::string warning);
  // Those of a query that goes on. `calls` outlives it.
  RowReader(EngineCalls& calls, engine::FetchedRows first, engine::RequestPtr request);
  RowReader(const RowReader&) = delete;
  RowReader& operator=(const RowReader&) = delete;
  // What was not fetched is not wanted.
  ~RowReader();

  const columnar::Schema& columns() const { return *fetched_.columns; }
  // The rows are not read by the statement that opened the query.
  void suspend() { is_new_ = false; }
  // Before each FETCH or Execute: rows that were fetched ahead are not sent once a permission has been revoked.
  // Errors: kTopicAuthorizationFailed, kCancelled; 55000 after an earlier error.
  Task<Result<void>> resume();
  // Whether there is one more. Errors: those of the query; kCancelled.
  Task<Result<bool>> has_next();
  // The row at hand, after has_next() said so.
  const columnar::Batch& batch() const { return fetched_.batches[batch_]; }
  uint32_t row() const { return row_; }
  void advance();
  // So many rows were read.
  uint64_t count() const { return count_; }
  const std::string& warning() const { return fetched_.warning; }

 private:
  void close();
  std::unexpected<Error> end_with(Error error);

  EngineCalls* calls_ = nullptr;
  engine::RequestPtr request_;
  engine::FetchedRows fetched_;
  size_t batch_ = 0;
  uint32_t row_ = 0;
  uint64_t count_ = 0;
  bool is_new_ = true;  // its permissions have just been checked
  bool has_failed_ = false;
};

}  // namespace weir::pgwire
