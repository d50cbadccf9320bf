// The writer of a sink whose format uses a schema registry: registers the schemas, then runs the writer that sends the records.
// Until then the records wait in the outbox, and the other dataflows of the job continue.
//
// Owner: the object that owns the job.
//
// Shard: runs on the job's shard.
#pragma once

#include <memory>
#include <optional>

#include "weir/runtime/environment.h"
#include "weir/streams/sink/sink_writer.h"

namespace weir::streams {

class SchemaRegistries;
class TopicSink;

class RegisteringSinkWriter final : public SinkWriter {
 public:
  RegisteringSinkWriter(runtime::Environment& env, SchemaRegistries* registries, TopicSink& sink,
                        std::unique_ptr<SinkWriter> sender);

  runtime::Task<void> run(runtime::StopToken stop) override;
  std::optional<Error> transient_error() const override { return error_ ? error_ : sender_->transient_error(); }
  int64_t failing_since_ms() const override { return error_ ? failing_since_ms_ : sender_->failing_since_ms(); }

 private:
  runtime::Environment& env_;
  SchemaRegistries* registries_;
  TopicSink& sink_;
  std::unique_ptr<SinkWriter> sender_;
  std::optional<Error> error_;
  int64_t failing_since_ms_ = 0;
};

}  // namespace weir::streams
