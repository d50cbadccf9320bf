#include "weir/engine/failover/group_recoveries.h"

#include <algorithm>

#include "weir/client/recoveries.h"
#include "weir/engine/topic_names.h"

namespace weir::engine {

Task<Result<void>> read_group_recoveries(EngineContext* context, client::Patience patience) {
  if (context->options.membership || context->options.group.empty()) co_return Result<void>();
  Result<Recoveries> known = co_await client::read_recoveries(context->cluster, patience);
  if (!known && (client::is_transport_failure(known.error().code()) || patience.stop.stop_requested()))
    co_return fail(known.error());
  if (!known) co_return Result<void>();
  const std::string catalog = TopicNames(context->options.group).catalog();
  std::erase_if(*known, [&](const Recovery& one) {
    return one.mirror.empty() || std::ranges::count(one.topics, catalog, &TopicFork::name) == 0;
  });
  for (Recovery& one : *known) one.has_sql_state = true;
  if (!known->empty()) context->connectors.set_recoveries(std::move(*known));
  co_return Result<void>();
}

}  // namespace weir::engine
