// Tells when a job has taken every record of a topic that was acknowledged before a given time. It requests the end offsets after
// that time, and waits until the job has reached them.
//
// - The end offsets in fetch responses cannot serve, because a fetch may have been answered earlier.
// - The last stable offset cannot serve a lookup either, because a commit is acknowledged before its markers are written.
//
// Owner: the InputSet of InputControl. Errors are retried.
#pragma once

#include <optional>

#include "weir/client/admin.h"
#include "weir/runtime/task_group.h"
#include "weir/streams/job/input_progress.h"
#include "weir/streams/planted_bug.h"
#include "weir/streams/source/source_feed.h"

namespace weir::streams {

// What the parts of a job's input share.
struct InputContext {
  TopicReaders& readers;
  SourceFeed& feed;
  runtime::TaskGroup& tasks;
  runtime::StopToken stop;
  PlantedBug planted = PlantedBug::kNone;

  MonoTime now() const { return readers.environment().executor.now(); }
  TimestampMs wall_ms() const { return readers.environment().clock.wall_ms(); }
};

class TopicBarrier {
 public:
  TopicBarrier(InputContext& context, size_t topic) : context_(context), topic_(topic) {}

  // Makes complete_before() pass `time`, which is not in the future, and returns whether it has.
  bool pass(MonoTime time);
  // Compares the end offsets with the positions of the job.
  void update();
  MonoTime complete_before() const { return complete_before_; }
  // Set while the job has not reached the end offsets.
  std::optional<MonoTime> reading_since() const { return ends_ ? requested_at_ : std::nullopt; }

 private:
  static runtime::Task<void> request(TopicBarrier* self);
  runtime::Task<Result<EndOffsets>> list_ends();

  InputContext& context_;
  size_t topic_;
  MonoTime wanted_ = kNeverComplete;
  MonoTime complete_before_ = kNeverComplete;
  std::optional<MonoTime> requested_at_;  // until `ends_` is reached
  std::optional<EndOffsets> ends_;
};

}  // namespace weir::streams
