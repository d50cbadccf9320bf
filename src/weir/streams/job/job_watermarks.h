// The watermarks of a job's sources: advances them in each epoch, passes them to the dataflows, and stores and restores them.
//
// Owner: the job. Performs no I/O.
#pragma once

#include <cstddef>
#include <vector>

#include "weir/streams/job/dataflow_progress.h"
#include "weir/streams/planted_bug.h"
#include "weir/streams/source/source_feed.h"
#include "weir/streams/source/source_watermark.h"
#include "weir/streams/state/recover.h"

namespace weir::streams {

class JobWatermarks {
 public:
  // An idle source with a WATERMARK clause delays alerts that also read other sources until it has been silent for this long.
  static constexpr Duration kIgnoredByAlertsAfter = 10s;

  // `sources` outlives this object.
  JobWatermarks(const std::vector<SourceDefinition>& sources, PlantedBug planted);

  // Indexed by source. The feed reports records and positions to them.
  std::vector<SourceWatermark>& of_sources() { return watermarks_; }
  void prefetch() const;

  void restore(const Recovered& recovered, DataflowProgress& progress);
  // Call it after SourceFeed::update(). Raises `next.watermark` to the event time of the whole job. No time advances if `next` is
  // held.
  void advance(const SourceFeed& feed, MonoTime now, DataflowProgress& progress, Frontier& next);
  // For EpochHeader::source_watermarks: the idle clock of each source, for its reader with the longest timeout.
  std::vector<TimestampUs> stored(const DataflowProgress& progress) const;

 private:
  // `state` lacks the times, and whether the source is idle. Returns the watermark for alerts.
  Watermark pass_on(size_t source, Watermark::Source state, DataflowProgress& progress) const;

  const std::vector<SourceDefinition>& sources_;
  PlantedBug planted_;
  std::vector<SourceWatermark> watermarks_;
};

}  // namespace weir::streams
