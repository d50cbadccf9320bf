// What follows for each part of a job from the sources and parts below it, and from nothing else: its watermark, and the rows
// that its result lacks. Pure.
//
// Owner    the job.
// Order    note_read* and issues().add_skipped*, set_watermark for each source, prepare for each part in order, publish for each
//          part, end_epoch. A stopped part is left out of all of them.
#pragma once

#include <deque>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "weir/streams/job/dataflow.h"
#include "weir/streams/job/dataflow_issues.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class DataflowProgress {
 public:
  // Both outlive it. Every input of a part is one of `sources` or an earlier part.
  DataflowProgress(const std::vector<const Dataflow*>& dataflows, const std::vector<SourceDefinition>& sources);

  DataflowIssues& issues(size_t dataflow) { return members_[dataflow].issues; }
  // The sources that a part reads, directly or through other parts; ascending.
  std::span<const size_t> sources_below(size_t dataflow) const { return members_[dataflow].sources_below; }
  // After recovery and set_watermark.
  void restored();

  void note_read(size_t source, PartitionIndex partition, Offset first, Offset last);
  void set_watermark(size_t source, Watermark watermark) { watermarks_[source] = watermark; }
  // Sets the watermarks in `at` to those of the part, which settles next.
  void prepare(size_t dataflow, Frontier& at);
  void publish(size_t dataflow);
  void end_epoch();

  // `of_sources`: the lag and failure of sources_below(part). Adds the watermark, the issues, and what mirrors report.
  DataflowStatus status(size_t dataflow, DataflowStatus of_sources) const;

 private:
  struct Input {
    bool is_source;
    size_t number;
  };
  struct Member {
    const Dataflow* dataflow = nullptr;
    std::vector<Input> inputs;
    std::vector<size_t> sources_below;
    std::vector<size_t> dataflows_below;  // ascending
    Watermark watermark;                  // of the current epoch
    Watermark published = Watermark::unknown();
    DataflowIssues issues;
  };
  struct OffsetRange {
    Offset first;
    Offset last;
  };
  Watermark watermark_of(Input input) const;
  std::string location(const Member& member, const LostRows& rows) const;

  const std::vector<SourceDefinition>& sources_;
  std::deque<Member> members_;
  std::vector<Watermark> watermarks_;                        // by source
  std::vector<std::map<PartitionIndex, OffsetRange>> read_;  // in the current epoch, by source
};

}  // namespace weir::streams
