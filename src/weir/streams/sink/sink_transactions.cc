#include "weir/streams/sink/sink_transactions.h"

#include <algorithm>

#include "weir/base/sink_id.h"
#include "weir/client/admin_transactions.h"

namespace weir::streams {
namespace {

constexpr Duration kSinkAbortTimeMax = 10s;

runtime::Task<Result<void>> fence_sink_writers(client::Cluster* cluster, std::string topic, client::Patience patience) {
  client::TransactionAdmin admin(*cluster);
  WEIR_CO_TRY(const std::vector<client::ListedTransaction> listed, co_await admin.list(std::nullopt, patience));
  for (const client::ListedTransaction& one : listed) {
    if (!client::is_open_state(one.state) || !is_sink_id(one.id)) continue;
    WEIR_CO_TRY(const client::TransactionDescription open, co_await admin.describe(one.id, patience));
    if (std::ranges::count(open.partitions, topic, &client::PartitionKey::topic) > 0)
      WEIR_CO_CHECK(co_await admin.fence(open, patience));
  }
  co_return Result<void>();
}

}  // namespace

runtime::Task<void> abort_sink_transactions(client::Cluster* cluster, std::string topic, runtime::StopToken stop) {
  runtime::Environment& env = cluster->environment();
  const Result<void> fenced =
      co_await fence_sink_writers(cluster, topic, {Deadline::at(env.executor.now() + kSinkAbortTimeMax), stop});
  if (fenced || stop.stop_requested()) co_return;
  env.log.warning("cannot check topic {} for an open transaction of a former sink; see `weir txn list`: {}", topic,
                  fenced.error().describe());
}

}  // namespace weir::streams
