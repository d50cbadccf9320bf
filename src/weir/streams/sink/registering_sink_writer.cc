#include "weir/streams/sink/registering_sink_writer.h"

#include <algorithm>
#include <utility>

#include "weir/base/backoff.h"
#include "weir/streams/encode/registration.h"
#include "weir/streams/sink/topic_sink.h"

namespace weir::streams {
namespace {

constexpr Duration kRegistrationTimeout = 30s;
constexpr Backoff kRegistrationBackoff{.first = 500ms, .max = 30s};

}  // namespace

RegisteringSinkWriter::RegisteringSinkWriter(runtime::Environment& env, SchemaRegistries* registries, TopicSink& sink,
                                             std::unique_ptr<SinkWriter> sender)
    : env_(env), registries_(registries), sink_(sink), sender_(std::move(sender)) {}

runtime::Task<void> RegisteringSinkWriter::run(runtime::StopToken stop) {
  for (Duration delay = kRegistrationBackoff.first;; delay = kRegistrationBackoff.next(delay)) {
    const client::Patience patience{Deadline::at(env_.executor.now() + kRegistrationTimeout), stop};
    const Result<SchemaIds> ids = co_await register_schemas(registries_, sink_.definition().encoder, SchemaIds(), patience);
    if (stop.stop_requested()) co_return;
    if (ids) {
      sink_.set_schema_ids(*ids);
      break;
    }
    if (!error_) {
      env_.log.warning("sink {} is waiting for the schema registry: {}", sink_.name(), ids.error().describe());
      failing_since_ms_ = env_.clock.wall_ms();
    }
    error_ = ids.error().within("waiting for the schema registry");
    (void)co_await sleep_until(env_.executor, env_.executor.now() + delay, stop);
    if (stop.stop_requested()) co_return;
  }
  error_.reset();
  co_await sender_->run(stop);
}

}  // namespace weir::streams
