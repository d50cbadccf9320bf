// The interface of one step of a running plan. Operators perform no I/O, read no clock and never suspend.
//
// In each epoch change() is called any number of times, then finish_epoch() once, on inputs before their readers. An operator
// that aggregates emits only in finish_epoch(), so a partially updated group is never visible.
//
// Either call may return kMoreOutput. The caller then forwards the output so far, yields, and calls again with the same
// arguments. No other call to the operator is made in between, except flush() within change().
//
// An operator never emits the retraction of a row before its insertion, so that its reader can flush() after any batch.
//
// Memory is checked between two calls. A call therefore either produces at most about kStepBytesMax, or calls charge_memory()
// first (base/memory_charge.h).
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "weir/base/sql_state.h"
#include "weir/columnar/batch.h"
#include "weir/streams/frontier.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

using columnar::Batch;

enum class Step : uint8_t { kDone, kMoreOutput };

inline constexpr size_t kStepBytesMax = size_t{2} << 20;

// A row that could not be computed.
struct FailedRow {
  std::string reason;  // "division by zero in view \"shares\""
  int64_t weight = 1;
  SqlState state = SqlState::kDataException;
  std::optional<uint32_t> row = {};  // index into the batch that was passed to change()
};

// A row that arrived after its state had closed.
struct LateRow {
  uint32_t row = 0;              // index into Output::late_input, or else into the batch that was passed to change()
  std::string_view reason = {};  // a constant; empty for Output::late_reason
};

struct Output {
  void add_late(uint32_t row, std::string_view reason = {}) {
    ++late_rows;
    late.push_back({row, reason});
  }
  std::string_view reason_of(const LateRow& row) const { return row.reason.empty() ? late_reason : row.reason; }

  std::vector<Batch> batches;
  std::vector<FailedRow> failed_rows;
  uint64_t untimed_rows = 0;  // rows dropped because their time is NULL or infinite
  std::optional<uint32_t> last_untimed_row = {};
  uint64_t late_rows = 0;
  std::vector<LateRow> late = {};  // of one call of an operator
  std::string late_reason = {};
  std::optional<Batch> late_input = {};
};

class Operator {
 public:
  virtual ~Operator() = default;
  virtual Step change(size_t input, const Batch& delta, Output& out) = 0;
  virtual Step finish_epoch(const Frontier& at, Output& out) { return Step::kDone; }
  // May follow a call of change() in an epoch that is too large for memory. Reduces pending_bytes(), usually by emitting what
  // finish_epoch() would. `at` is held. Call again on kMoreOutput.
  virtual Step flush(const Frontier& at, Output& out) { return Step::kDone; }
  // Whether it has pointers to rows of its tables. Otherwise they may be spilled before the next call.
  virtual bool pins_rows() const { return false; }
  virtual std::vector<Table*> tables() { return {}; }
  // Called when recovery has filled the tables.
  virtual void on_restored() {}
  // The earliest Frontier::now at which the result changes without input.
  virtual std::optional<TimestampUs> next_timer() const { return std::nullopt; }
  // The earliest watermark at which the result changes without input. An alert finishes an epoch at that time. If the idle clock
  // has reached it, finish_epoch() is called again in the same epoch with that watermark, so later epochs may have a lower one.
  virtual std::optional<TimestampUs> next_watermark_timer() const { return std::nullopt; }
  // The memory used outside the tables until the epoch is finished.
  virtual size_t pending_bytes() const { return 0; }
};

}  // namespace weir::streams
