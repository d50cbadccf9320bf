// Reads a topic ahead of a job, to find the records that the job can omit (superseded_records.h).
#pragma once

#include <optional>
#include <vector>

#include "weir/streams/source/topic_readers.h"
#include "weir/streams/source/topic_subscription.h"

namespace weir::streams {

struct SupersededScan {
  TopicScan scan;
  std::vector<TopicSubscription::Source> sources;  // all have a key
  LogPositions start;
  std::optional<EndOffsets> ends;  // nullopt for the end of the log
};

// Returns the records between `start` and `ends` that are superseded for all sources. After a stop, or an error that the job
// will meet too, it returns a part of them.
runtime::Task<SkippedOffsets> find_superseded_records(TopicReaders* readers, SupersededScan request, runtime::StopToken stop);

}  // namespace weir::streams
