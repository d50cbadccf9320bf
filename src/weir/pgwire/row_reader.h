// Iterates over the rows of one statement, fetching them from the engine on demand.
//
// Owner: the statement whose result is being sent, or a portal.
#pragma once

#include <vector>

#include "weir/pgwire/engine_calls.h"

namespace weir::pgwire {

class RowReader {
 public:
  // Reads rows that are already in memory.
  RowReader(columnar::SchemaPtr columns, const std::vector<std::vector<columnar::Value>>& rows, engine::Warnings warnings);
  // Reads the rows of a running query. `calls` must outlive the reader.
  RowReader(EngineCalls& calls, engine::FetchedRows first, engine::RequestPtr request);
  RowReader(const RowReader&) = delete;
  RowReader& operator=(const RowReader&) = delete;
  // Closes the cursor, discarding the remaining rows.
  ~RowReader();

  const columnar::Schema& columns() const { return *fetched_.columns; }
  // Call when a later statement will read the rows, so that resume() checks permissions again.
  void suspend() { are_permissions_checked_ = false; }
  // Call before each FETCH or Execute, so that prefetched rows are not sent after a permission was revoked.
  // Errors: kTopicAuthorizationFailed, kCancelled; 55000 after an earlier error.
  Task<Result<void>> resume();
  // Whether another row is available, fetching more if needed. Errors: propagates errors from the query; kCancelled.
  Task<Result<bool>> has_next();
  // Whether a row is available without fetching.
  bool has_fetched_row() const { return batch_ < fetched_.batches.size(); }
  // Whether the rows are those of a subscription, and has_next() would wait until its view changes.
  bool awaits_changes() const {
    return batch_ == fetched_.batches.size() && fetched_.cursor != 0 && request_ != nullptr && request_->is_subscription;
  }
  // Call while awaits_changes(). Waits for rows or for warnings, and returns the warnings. Errors: as for has_next().
  Task<Result<engine::Warnings>> await_changes();
  // The current row. Valid after has_next() returned true.
  const columnar::Batch& batch() const { return fetched_.batches[batch_]; }
  uint32_t row() const { return row_; }
  // The work of formatting the current row, in bytes of SQL text (see SessionScheduler).
  size_t row_cost() const;
  size_t fetched_bytes() const;
  void advance();
  // The number of rows read so far.
  uint64_t count() const { return count_; }
  const engine::Warnings& warnings() const { return fetched_.warnings; }

 private:
  Task<Result<void>> fetch();
  void close();
  std::unexpected<Error> close_with_error(Error error);

  EngineCalls* calls_ = nullptr;
  engine::RequestPtr request_;
  engine::FetchedRows fetched_;
  size_t batch_ = 0;
  uint32_t row_ = 0;
  uint64_t count_ = 0;
  bool are_permissions_checked_ = true;  // false after suspend() or resume()
  bool has_failed_ = false;
};

}  // namespace weir::pgwire
