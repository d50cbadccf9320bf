// Derives the watermark and the row issues of each dataflow of a job from its own upstream sources and dataflows only. Performs
// no I/O.
//
// The calls of an epoch are, in order: on_records_read() and issues().add_skipped() any number of times, set_watermark() for each
// source, prepare() for each dataflow in order, publish() for each dataflow, and end_epoch(). Stopped dataflows are skipped.
//
// Owner: JobDataflows.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "weir/streams/job/dataflow.h"
#include "weir/streams/job/dataflow_issues.h"
#include "weir/streams/job/input/input_state.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class DataflowProgress {
 public:
  // The dataflows and `sources` outlive this object. Every input of a dataflow is one of `sources` or an earlier dataflow.
  DataflowProgress(const std::vector<const Dataflow*>& dataflows, const std::vector<SourceDefinition>& sources);

  DataflowIssues& issues(size_t dataflow) { return members_[dataflow].issues; }
  InputState input_state(size_t dataflow) { return InputState(issues(dataflow).table()); }
  // The sources that a dataflow reads directly or indirectly, in ascending order.
  std::span<const size_t> upstream_sources(size_t dataflow) const { return members_[dataflow].upstream_sources; }
  // Called after recovery and set_watermark().
  void on_restored();
  // The part of on_restored() that a follower needs, after each epoch.
  void publish_watermarks();

  void on_records_read(size_t source, PartitionIndex partition, Offset first, Offset last);
  // The distinct values of the dataflows that read a source directly.
  std::span<const IdleDefault> idle_defaults(size_t source) const { return times_[source].readers; }
  void set_watermark(size_t source, IdleDefault reader, const Watermark& watermark, const SourceTime& time);
  // Sets the watermarks in `at` to those of the dataflow. Call it before the dataflow's finish_epoch().
  void prepare(size_t dataflow, Frontier& at);
  void publish(size_t dataflow, bool is_held = false);
  void end_epoch();

  // `source_status` holds the lag and error of upstream_sources(). Returns it with the watermark, the row issues, and the status
  // of upstream views in other jobs added.
  DataflowStatus status(size_t dataflow, DataflowStatus source_status) const;

 private:
  struct Input {
    bool is_source;
    size_t number;
    size_t reader = 0;  // of a source: the IdleDefault
  };
  struct Member {
    const Dataflow* dataflow = nullptr;
    std::vector<Input> inputs;
    std::vector<size_t> upstream_sources;
    std::vector<size_t> upstream_dataflows;  // in ascending order
    Watermark watermark;                     // the watermark in the current epoch
    Watermark published = Watermark::unknown();
    DataflowIssues issues;
  };
  struct OffsetRange {
    Offset first;
    Offset last;
  };
  // The arrays are indexed by IdleDefault.
  struct SourceTimes {
    std::vector<IdleDefault> readers;
    std::array<Watermark, 3> watermarks = {Watermark::unknown(), Watermark::unknown(), Watermark::unknown()};
    std::array<SourceTime, 3> times;
  };
  Watermark watermark_of(Input input) const;
  void add_source_times(const Member& member, std::vector<SourceTime>& into) const;
  std::string location(const Member& member, const DroppedRows& rows) const;

  const std::vector<SourceDefinition>& sources_;
  std::deque<Member> members_;
  std::vector<SourceTimes> times_;                           // indexed by source
  std::vector<std::map<PartitionIndex, OffsetRange>> read_;  // the offsets read in this epoch, indexed by source
};

}  // namespace weir::streams
