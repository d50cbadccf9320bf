// One object that a job keeps up to date: a materialized view, an alert. The seam between a job and what it carries.
//
// Owner    the job. Shard    the job's.
// Order    change* settle publish, once an epoch; then, when the epoch's record is on disk, durable. A crash before `durable` may
// take
//          the epoch back: what leaves the process leaves only after it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/runtime/wait_queue.h"
#include "weir/streams/job/dataflow_status.h"
#include "weir/streams/lost_rows.h"
#include "weir/streams/operator.h"

namespace weir::streams {

class Dataflow {
 public:
  virtual ~Dataflow() = default;
  virtual const std::string& name() const = 0;
  // State stored under another text is not of this part.
  virtual std::string plan_text() const = 0;
  // Sources and views that it reads, by name. Views come before what reads them.
  virtual const std::vector<std::string>& inputs() const = 0;
  // False for columns of a source that it never looks at: they may be NULL in every row.
  virtual bool reads_column(size_t input, size_t column) const { return true; }

  virtual Step change(size_t input, const Batch& delta) = 0;
  // Somebody that reads its result is slower than the job: what is notified when it may go on; null: it may.
  virtual runtime::WaitQueue* backpressure() { return nullptr; }
  // The watermarks in `at` are those of this part's own inputs.
  virtual Step settle(const Frontier& at) = 0;
  // What this epoch changed in its result, for parts that read it. Valid from settle to publish.
  virtual const std::vector<Batch>& changes() const = 0;
  // Readers see the epoch from now on.
  virtual void publish(const Frontier& at) = 0;

  // All state that the epoch log keeps. After a restart the tables are filled, then restored() is called.
  virtual std::vector<Table*> tables() = 0;
  virtual void restored() {}

  // Memory that it holds outside its tables, and what publishing this epoch will add to them.
  virtual size_t pending_bytes() const { return 0; }
  // Before the first epoch: the most that each buffer of its own choice should hold.
  virtual void limit_buffers(size_t bytes) {}
  // It will take no more epochs: frees what neither its readers nor its sender need. tables() returns fewer from then on.
  virtual void release_state() {}
  // Of the tables that release_state() frees.
  virtual size_t releasable_bytes() const { return 0; }
  // Set while so much of its output waits to leave the process that the job should not read: a count that grows as some leaves.
  virtual std::optional<uint64_t> backlog_progress() const { return std::nullopt; }

  // True when something of this epoch waits to leave the process: its record is synced at once.
  virtual bool has_outbox() const { return false; }
  virtual void durable(uint64_t epoch) {}
  // True when it has changed a table by itself (an acknowledgement) or time is due: an epoch ends although no record came.
  virtual bool wants_epoch(TimestampUs now) const { return false; }
  // Running totals, such as Graph::losses. The job stores their increases, so they may begin at zero after a restart.
  virtual RowLosses losses() const { return {}; }
  // Of a part without inputs that repeats a view of another job: that view's status as of the changes that it gives. The parts
  // that read it get their watermark and their warnings from there. Null for every other part.
  virtual const DataflowStatus* mirrored() const { return nullptr; }
};

}  // namespace weir::streams
