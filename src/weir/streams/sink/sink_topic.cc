#include "weir/streams/sink/sink_topic.h"

#include <fmt/format.h>

namespace weir::streams {

runtime::Task<Result<client::TopicPtr>> topic_of_sink(client::Cluster& cluster, const SinkDefinition& sink,
                                                      std::optional<Uuid> known, client::Patience patience) {
  WEIR_CO_TRY(client::TopicPtr topic, co_await cluster.topic(sink.topic, patience));
  if (!known || *known == topic->id) co_return topic;
  co_return fail(
      ErrorCode::kInvalidArgument,
      fmt::format("topic \"{}\" was made anew and lacks the rows that were sent before: DROP SINK {} and create it again, "
                  "and all of its rows go there",
                  topic->name, sink.name));
}

}  // namespace weir::streams
