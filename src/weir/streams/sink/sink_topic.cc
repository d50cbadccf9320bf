#include "weir/streams/sink/sink_topic.h"

#include <fmt/format.h>

namespace weir::streams {

runtime::Task<Result<client::TopicPtr>> lookup_sink_topic(client::Cluster& cluster, const SinkDefinition& sink,
                                                          std::optional<Uuid> known, client::Patience patience) {
  cluster.forget(sink.topic);  // a cached leader may be the node that has just failed
  WEIR_CO_TRY(client::TopicPtr topic, co_await cluster.topic(sink.topic, patience));
  if (!known || *known == topic->id) co_return topic;
  co_return fail(ErrorCode::kInvalidArgument, fmt::format("topic \"{}\" was recreated and lacks the rows that were already sent; "
                                                          "run DROP SINK {} and create the sink again to write all of its rows",
                                                          topic->name, sink.name));
}

}  // namespace weir::streams
