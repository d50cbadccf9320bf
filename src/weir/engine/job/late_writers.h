// The LateRecords dataflows of one job, and the writers that send their records.
//
// Owner: RunningJob.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "weir/engine/context.h"
#include "weir/engine/job/job_layout.h"
#include "weir/streams/job/job.h"
#include "weir/streams/sink/sink_writer.h"

namespace weir::streams {
class LateRecords;
class TopicSink;
}  // namespace weir::streams

namespace weir::engine {

class LateWriters {
 public:
  // Appends the dataflow for the late records of `reader`, which is the last of `dataflows`, if it needs one.
  void add(const DataflowDefinition& reader, std::vector<std::unique_ptr<streams::Dataflow>>& dataflows);
  // Applies DataflowDefinition::traced_readers.
  void set_view_readers(const JobSpec& wanted);
  std::vector<streams::TopicSink*> sinks() const;
  // Creates the writers, which the caller must run.
  std::vector<streams::SinkWriter*> make_writers(EngineContext& context, streams::Job& job, const JobSpec& spec);
  // Reports an error that keeps late records of `reader` from being written, unless `status` has a failure.
  void add_failure(std::string_view reader, streams::JobStatus& status) const;

 private:
  struct Writer {
    const streams::TopicSink* sink;
    std::unique_ptr<streams::SinkWriter> writer;
  };

  std::vector<streams::LateRecords*> dataflows_;  // owned by the job
  std::vector<Writer> writers_;
};

}  // namespace weir::engine
