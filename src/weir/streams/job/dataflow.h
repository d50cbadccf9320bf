// The interface between a job and one object that it maintains: a materialized view, an alert or a sink.
//
// In each epoch the job calls change() any number of times, then finish_epoch(), then publish(). It calls on_durable() once the
// epoch is on disk. A crash before that may roll the epoch back, so external effects must wait for on_durable().
//
// Owner: the job.
//
// Shard: runs on the job's shard, except for the calls that worker_calls() allows. The job never makes two calls at once.
#pragma once

#include <string>
#include <vector>

#include "weir/runtime/wait_queue.h"
#include "weir/streams/dropped_rows.h"
#include "weir/streams/job/dataflow_status.h"
#include "weir/streams/job/memory_consumer.h"
#include "weir/streams/job/replicated_result.h"
#include "weir/streams/operator.h"
#include "weir/streams/step_statistics.h"

namespace weir::streams {

class BufferedInput;
class Graph;
class OriginLog;  // late/origin_log.h

// The calls of a dataflow that may run on a worker thread.
// With kAlways, both run on a worker even if they have been short so far.
enum class WorkerCalls : uint8_t { kNone, kChange, kChangeAndFinish, kAlways };

enum class DataflowKind : uint8_t {
  kView,       // a View
  kViewCopy,   // the local copy of another job's view, which has an upstream_status()
  kTopicSink,  // a TopicSink
  kAlert,
  kOther,  // the job has no special rules for it
};

class Dataflow : public MemoryConsumer, public ReplicatedResult {
 public:
  virtual ~Dataflow() = default;
  const std::string& name() const override = 0;
  virtual DataflowKind kind() const { return DataflowKind::kOther; }
  // Identifies the stored state. State is restored only if it was stored with the same text, so the text must never change.
  virtual std::string plan_text() const = 0;
  // The names of the sources and views that the dataflow reads. A view precedes its readers in the job.
  virtual const std::vector<std::string>& inputs() const = 0;
  // Returns false for source columns that the dataflow never reads. Those columns may be NULL in every row.
  virtual bool reads_column(size_t input, size_t column) const { return true; }
  // The job's shard continues while such a call runs. The call must therefore neither write anything that readers, observers or
  // writers of the dataflow use, nor read anything that they change, and it must not notify a WaitQueue. kChangeAndFinish also
  // covers changes().
  virtual WorkerCalls worker_calls() const { return WorkerCalls::kNone; }
  // Applies to the sources among inputs(). A view passes on its own watermark.
  virtual IdleDefault idle_default() const { return IdleDefault::kShort; }

  virtual Step change(size_t input, const Batch& delta) = 0;
  // If the consumer of the result is slower than the job, returns the queue that is notified when the job may continue. Otherwise
  // returns null.
  virtual runtime::WaitQueue* backpressure() { return nullptr; }
  // The watermarks in `at` are those of this dataflow's own inputs.
  virtual Step finish_epoch(const Frontier& at) = 0;
  // The changes of the result in this epoch, for dataflows that read it. Valid from finish_epoch() to publish().
  virtual const std::vector<Batch>& changes() const = 0;
  // After finish_epoch() has returned kMoreOutput: changes that those dataflows receive at once, and that changes() omits.
  virtual std::vector<Batch> take_early_changes() { return {}; }
  // Makes the epoch visible to readers. After a held epoch, they must see what they saw before.
  virtual void publish(const Frontier& at) = 0;

  // All state that the epoch log stores. After a restart the tables are filled, then on_restored() is called.
  std::vector<Table*> tables() override = 0;
  virtual void on_restored() {}
  // Called between two epochs, before the tables are stored. Puts state into them that has stayed outside so far.
  virtual void before_store() {}

  // Called before the first epoch if reading continues at `position` because of a gap. Its offsets may have been read before.
  virtual void on_repositioned(const Position& position) {}

  // Returns true if this epoch has output for an external system, in which case the job fsyncs the epoch immediately.
  virtual bool has_unsynced_output() const { return false; }
  virtual void on_durable(uint64_t epoch) {}
  // Returns true if an epoch is needed even without new input, for example to store an acknowledgement or to fire a timer.
  virtual bool needs_epoch(TimestampUs now) const { return false; }
  // Running totals, such as Graph::dropped_rows(). The job stores their increases, so they may begin at zero after a restart.
  virtual DroppedRowCounts dropped_rows() const { return {}; }
  // The graph that runs its plan, if it has one.
  virtual Graph* graph() { return nullptr; }
  // Of a view or its copy: the records that caused its changes. May be null.
  virtual OriginLog* origin_log() { return nullptr; }
  // Null unless it keeps input rows across epochs before its graph receives them.
  virtual const BufferedInput* buffered_input() const { return nullptr; }
  // See Graph::statistics().
  virtual std::vector<StepStatistics> statistics() const { return {}; }
  // If this dataflow is the local copy of another job's view, returns that view's status as of the copied changes. Readers of the
  // copy take their watermark and warnings from it. Returns null for every other dataflow.
  virtual const DataflowStatus* upstream_status() const { return nullptr; }
};

}  // namespace weir::streams
