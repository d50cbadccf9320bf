// Moves the rows of tables to disk. A spilled table behaves as before, and reads its rows back on demand.
//
// Owner: DataflowMemory, or a test.
//
// Invariants:
// - Spill files are temporary. The epoch log remains the only durable state, so only rows whose changes were taken are spilled.
// - A table may be read between two steps. If it is changed, it is not spilled.
// - A table has a number of runs that is logarithmic in its size, and each row is rewritten a logarithmic number of times.
//   Only near SpillOptions::bytes_max do large runs accumulate, because there is no room to merge them.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "weir/base/callback.h"
#include "weir/base/error.h"
#include "weir/base/function_ref.h"
#include "weir/streams/state/table.h"

namespace weir::runtime {
class TemporaryFile;
}

namespace weir::streams {

struct SpillOptions {
  Callback<Result<std::unique_ptr<runtime::TemporaryFile>>> create_file;
  uint64_t bytes_max = 0;  // of all files, including those that a merge is writing
};

struct SpillSpace;

class Spiller {
 public:
  explicit Spiller(SpillOptions options);
  ~Spiller();

  // Adds a table to the queue. It must outlive its steps.
  void add(Table& table);
  bool is_busy() const { return !queue_.empty(); }
  // Does a few milliseconds of work. After an error the queue is empty, and no table has lost a row.
  // Errors: kOutputTooLarge at SpillOptions::bytes_max, and those of Disk.
  Result<void> step();
  void cancel();
  // Whether SpillOptions::bytes_max applies. It does by default.
  void set_limited(bool is_limited);
  const SpillOptions& options() const;
  // The files that count against the limit. A spiller that continues with the tables of another must adopt its space first.
  const std::shared_ptr<SpillSpace>& space() const { return space_; }
  void adopt_space(std::shared_ptr<SpillSpace> space);

 private:
  class TableSpill;
  std::shared_ptr<SpillSpace> space_;
  std::vector<std::unique_ptr<TableSpill>> queue_;
};

// The memory that spilling the table would free. It is 0 for a table that has only one row and nothing on disk: such a table is
// not spilled, so its row can be read without catch_spill_failure().
size_t spillable_bytes(const Table& table);

// Runs `call`, which ends early if a table cannot read a spilled row. The tables stay readable, but whatever was changing them
// is left incomplete. Errors: kDiskError; SQLSTATE 54000 if an operator has exceeded a limit (step_limit.h).
Result<void> catch_spill_failure(FunctionRef<void()> call);
// Passes an error of catch_spill_failure() on to the enclosing call of that function.
[[noreturn]] void rethrow_spill_failure(const Error& failure);

// For tests: spills all rows to files in memory. Changes that were not taken are discarded.
void spill_to_memory(std::span<Table* const> tables);

}  // namespace weir::streams
