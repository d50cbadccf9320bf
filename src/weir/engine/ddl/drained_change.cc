#include "weir/engine/ddl/drained_change.h"

#include <map>
#include <memory>
#include <utility>

#include "weir/engine/catalog/topic_extent.h"
#include "weir/engine/ddl/output_drain.h"

namespace weir::engine {

Task<Result<std::vector<StatementResult>>> execute_after_drain(DdlServices engine, std::string sql, ExecuteOptions options,
                                                               const auth::Caller* caller, TopicSwitch topic) {
  OutputDrain drain;
  if (!options.skips_known_version) topic.drain = &drain;  // nothing runs before the startup file is loaded
  Result<std::vector<StatementResult>> results = co_await engine.ddl.execute(sql, options, caller, topic);
  if (!results || !drain.is_needed()) co_return results;
  const runtime::StopToken stop = options.request->stop.token();
  std::map<std::string, std::shared_ptr<const void>> locks;
  for (const AbandonedTopic& one : drain.topics) {
    const std::string& name = one.relation->topic;
    if (!locks.contains(name)) {
      WEIR_CO_TRY(locks[name], co_await engine.queries.writer().lock(name, stop));
    }
    WEIR_CO_TRY(const TopicExtent extent, co_await read_topic_extent(&engine.context, name));
    if (!extent.exists()) continue;
    if (topic.replaced != nullptr || one.is_dropped) {
      WEIR_CO_TRY(topic.drained[name], co_await committed_extent(&engine.context, name, stop));
    }
    if (topic.replaced != nullptr || extent.has_records())
      WEIR_CO_CHECK(co_await drain_outputs(&engine.context, engine.deployment, &engine.privileges, one, caller, stop));
  }
  for (const std::string& name : drain.dropped)
    WEIR_CO_CHECK(co_await drain_dropped_output(&engine.context, engine.deployment, name, stop));
  topic.drain = nullptr;
  co_return co_await engine.ddl.execute(std::move(sql), std::move(options), caller, std::move(topic));
}

}  // namespace weir::engine
