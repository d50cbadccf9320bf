// Converts the state of a dataflow into the first state of its edited version. Performs no I/O, except that it reads spilled
// rows. The result depends only on the arguments, so any member can repeat it.
//
// It covers Dataflow::tables(). The caller carries over what the job stores: positions, the watermarks of the sources, row issues
// and the tables of late records.
//
// Invariants: the old tables keep their rows, and every new table is converted or copied.
#pragma once

#include <memory>

#include "weir/base/error.h"
#include "weir/streams/operator.h"

namespace weir::streams {

class Dataflow;
struct Takeover;  // takeover_plan.h

// The arguments of the constructor must outlive it. Call the constructor and step() inside catch_spill_failure().
class StateConverter {
 public:
  // The tables of `old` are filled, and are only read. Those of `next` are empty. Neither needs on_restored(), and `next` must
  // not run before it gets that call.
  StateConverter(const Takeover& takeover, Dataflow& old, Dataflow& next);
  // For a job's copy of a continued view. `old_rows` is the table `rows` of the old view, or of a copy of it. A column that
  // cannot be computed from those rows is NULL until the job compares the copy with the view.
  StateConverter(const Takeover& takeover, const Table& old_rows, Table& rows);
  ~StateConverter();

  // Converts one key range of one old table, or a small table; the rows may go to any range. Call again on kMoreOutput. Between
  // two calls, all tables may be spilled and their changes taken. After an error, the new tables must be discarded.
  Result<Step> step();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::streams
