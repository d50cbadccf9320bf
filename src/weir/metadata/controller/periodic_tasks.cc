#include "weir/metadata/controller/periodic_tasks.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "weir/metadata/controller/internal_replicas.h"
#include "weir/metadata/controller/request_decisions.h"
#include "weir/metadata/controller/tokens.h"

namespace weir::metadata {

Task<void> run_periodic_elections(runtime::Environment& environment, WriteQueue& writes, PendingChanges& changes,
                                  runtime::StopToken stop) {
  runtime::Executor& executor = environment.executor;
  const ConfigContext configs = writes.configs();  // valid until the first suspension
  const Duration unclean_interval =
      std::chrono::milliseconds(effective_broker_number(configs, "unclean.leader.election.interval.ms"));
  const Duration rebalance_interval =
      std::chrono::seconds(effective_broker_number(configs, "leader.imbalance.check.interval.seconds"));
  const bool rebalances = effective_broker_value(configs, "auto.leader.rebalance.enable") == "true";
  MonoTime next_unclean = executor.now() + unclean_interval;
  MonoTime next_rebalance = rebalances ? executor.now() + rebalance_interval : kFarFuture;
  while (co_await runtime::sleep_until(executor, std::min(next_unclean, next_rebalance), stop)) {
    std::vector<MetadataRecord> records;
    if (next_unclean <= next_rebalance) {
      records = elect_leaderless_partitions(writes.context());
      next_unclean = executor.now() + unclean_interval;
    } else {
      records = rebalance_leaders(writes.context());
      const bool has_more = records.size() >= kElectionsPerPass;
      next_rebalance = executor.now() + (has_more ? Duration(0) : rebalance_interval);
    }
    if (records.empty()) continue;
    const PendingChanges::Guard guard(changes);
    const Result<void> done = co_await writes.append(std::move(records), false);
    if (!done) environment.log.warning("cannot elect leaders: {}", done.error().describe());
  }
}

Task<void> run_internal_replication(runtime::Environment& environment, WriteQueue& writes, PendingChanges& changes,
                                    runtime::StopToken stop) {
  // A new controller does not know which brokers have just been drained, so it first lets their removal finish.
  constexpr Duration kFirstPause = 5s;
  constexpr Duration kInterval = 1s;
  runtime::Executor& executor = environment.executor;
  InternalReplicas replicas;
  Duration pause = kFirstPause;
  while (co_await runtime::sleep_until(executor, executor.now() + std::exchange(pause, kInterval), stop)) {
    std::vector<MetadataRecord> records = replicas.plan(writes.context(), writes.pending(), executor.now());
    if (records.empty()) continue;
    environment.log.info("raising the replication of internal topics; metadata changes: {}", records.size());
    const PendingChanges::Guard guard(changes);
    const Result<void> done = co_await writes.append(std::move(records), false);
    if (!done) environment.log.warning("cannot add replicas to internal topics: {}", done.error().describe());
  }
}

Task<void> run_token_expiry(runtime::Environment& environment, WriteQueue& writes, PendingChanges& changes,
                            runtime::StopToken stop) {
  runtime::Executor& executor = environment.executor;
  const Duration interval =
      std::chrono::milliseconds(effective_broker_number(writes.configs(), "delegation.token.expiry.check.interval.ms"));
  Duration pause = interval;
  while (co_await runtime::sleep_until(executor, executor.now() + pause, stop)) {
    std::vector<MetadataRecord> records = remove_expired_tokens(writes.context());
    pause = records.size() == kTokenRemovalsPerPass ? Duration(0) : interval;
    if (records.empty()) continue;
    const PendingChanges::Guard guard(changes);
    const Result<void> done = co_await writes.append(std::move(records), false);
    if (!done) environment.log.warning("cannot remove expired delegation tokens: {}", done.error().describe());
  }
}

}  // namespace weir::metadata
