// One step of a running plan. A plain object: no I/O, no clock, no co_await.
//
// In an epoch `change` comes any number of times, then `settle` once, inputs before those that read them. An operator that groups
// emits only in `settle`, so nobody sees a group half changed.
// Either may return kFull: it has more to say. The caller carries on what is in the output, lets others run, and calls again with
// the same arguments; nothing else enters the operator meanwhile.
// Memory is checked between two calls. So a call either produces about kStepBytesMax at most, or asks charge_memory() first
// (base/memory_charge.h).
#pragma once

#include <optional>
#include <vector>

#include "weir/base/sql_state.h"
#include "weir/columnar/batch.h"
#include "weir/streams/frontier.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

using columnar::Batch;

enum class Step : uint8_t { kDone, kFull };

inline constexpr size_t kStepBytesMax = size_t{2} << 20;

// A row that could not be computed.
struct Fault {
  std::string reason;  // "division by zero in view \"shares\""
  int64_t weight = 1;
  SqlState state = SqlState::kDataException;
  std::optional<uint32_t> row = {};  // of the batch that was given to `change`
};

struct Output {
  std::vector<Batch> batches;
  std::vector<Fault> faults;
  uint64_t untimed_rows = 0;  // in no window, because their time is NULL or infinite
  std::optional<uint32_t> last_untimed_row = {};
  uint64_t late_rows = 0;
  std::optional<uint32_t> last_late_row = {};  // of the batch that was given to `change`
};

class Operator {
 public:
  virtual ~Operator() = default;
  virtual Step change(size_t input, const Batch& delta, Output& out) = 0;
  virtual Step settle(const Frontier& at, Output& out) { return Step::kDone; }
  virtual std::vector<Table*> tables() { return {}; }
  // Memory that it holds outside its tables until the epoch is settled.
  virtual size_t pending_bytes() const { return 0; }
};

}  // namespace weir::streams
