#include "weir/metadata/controller/cluster_control.h"

#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/metadata/controller/brokers.h"

namespace weir::metadata {

ClusterControl::ClusterControl(runtime::Environment& environment, WriteQueue& writes, PendingChanges& changes,
                               Duration session_timeout)
    : environment_(environment), writes_(writes), changes_(changes), sessions_(session_timeout) {}

void ClusterControl::activate(BrokerId restarted) {
  WEIR_ASSERT(!is_active_ && !writes_.failure());
  sessions_.begin(*writes_.pending(), environment_.executor.now(), restarted);
  writes_.set_full_directories(sessions_.full_directories());
  is_active_ = true;
}

BrokerSessions& ClusterControl::sessions() {
  WEIR_ASSERT(is_active_);
  return sessions_;
}

void ClusterControl::on_connection_closed(BrokerId broker) {
  sessions().on_connection_closed(broker, environment_.executor.now());
  on_sessions_changed();
}

Task<void> ClusterControl::fence_expired_brokers(runtime::StopToken stop) {
  WEIR_ASSERT(is_active_);
  runtime::Executor& executor = environment_.executor;
  while (!stop.stop_requested()) {
    for (const BrokerSessions::ExpiredSession& expired : sessions_.expire_sessions(executor.now())) {
      const Result<void> fenced = co_await fence(expired);
      if (!fenced) environment_.log.warning("cannot fence broker {}: {}", expired.id, fenced.error().describe());
    }
    (void)co_await sessions_changed_.wait(executor, Deadline::at(sessions_.wake_at()), stop);
  }
}

Task<Result<void>> ClusterControl::fence(BrokerSessions::ExpiredSession expired) {
  const PendingChanges::Guard guard(changes_);
  WEIR_CO_TRY(std::vector<MetadataRecord> records, set_broker_fenced(writes_.context(), expired.id, expired.epoch, true));
  if (records.empty()) co_return Result<void>();
  environment_.log.warning("fencing broker {}: its session has expired", expired.id);
  co_return co_await writes_.append(std::move(records), false);
}

}  // namespace weir::metadata
