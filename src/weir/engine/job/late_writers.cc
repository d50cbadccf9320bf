#include "weir/engine/job/late_writers.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/streams/late/late_records.h"
#include "weir/streams/sink/idempotent_sink_writer.h"

namespace weir::engine {

void LateWriters::add(const DataflowDefinition& reader, std::vector<std::unique_ptr<streams::Dataflow>>& dataflows) {
  if (reader.late.routes.empty()) return;
  auto late = std::make_unique<streams::LateRecords>(dataflows, reader.late);
  late->set_view_readers(reader.traced_readers);
  dataflows_.push_back(late.get());
  dataflows.push_back(std::move(late));
}

void LateWriters::set_view_readers(const JobSpec& wanted) {
  for (streams::LateRecords* const late : dataflows_) {
    const auto found = std::ranges::find(wanted.dataflows, late->name(), &DataflowDefinition::name);
    if (found != wanted.dataflows.end()) late->set_view_readers(found->traced_readers);
  }
}

std::vector<streams::TopicSink*> LateWriters::sinks() const {
  std::vector<streams::TopicSink*> all;
  for (const streams::LateRecords* const late : dataflows_) {
    for (const std::unique_ptr<streams::TopicSink>& sink : late->sinks()) all.push_back(sink.get());
  }
  return all;
}

std::vector<streams::SinkWriter*> LateWriters::make_writers(EngineContext& context, streams::Job& job, const JobSpec& spec) {
  std::vector<streams::SinkWriter*> made;
  for (const streams::LateRecords* const late : dataflows_) {
    const auto resume = spec.resumes.find(late->name());
    for (const std::unique_ptr<streams::TopicSink>& sink : late->sinks()) {
      if (resume != spec.resumes.end()) sink->set_resume_id(resume->second.id);
      writers_.push_back({sink.get(), std::make_unique<streams::IdempotentSinkWriter>(context.env, context.cluster, *sink, job)});
      made.push_back(writers_.back().writer.get());
    }
  }
  return made;
}

void LateWriters::add_failure(std::string_view reader, streams::JobStatus& status) const {
  for (const auto& [sink, writer] : writers_) {
    if (status.failure || sink->name() != reader || sink->outbox().unsent() == 0) continue;
    const std::optional<Error> error = writer->transient_error();
    if (!error) continue;
    const std::string& topic = sink->definition().topic;
    status.failure = error->within(fmt::format("cannot write late records to topic \"{}\"", topic));
    if (error->code() == ErrorCode::kOffsetOutOfRange || error->code() == ErrorCode::kUnknownTopicOrPartition) {
      status.failed_topic = topic;  // add_resume_hint() gives the remedy
    } else {
      status.failure = Error(error->code(),
                             status.failure->message() +
                                 "; the write is retried: make the topic accept the records, or set late_topic to another topic");
    }
  }
}

}  // namespace weir::engine
