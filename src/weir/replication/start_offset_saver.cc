#include "weir/replication/start_offset_saver.h"

#include <utility>
#include <vector>

#include "weir/replication/partition_manager.h"

namespace weir::replication {

void StartOffsetSaver::schedule(const PartitionId& partition) {
  scheduled_.insert(partition);
  has_work_.set();
  if (!is_failing_) idle_.reset();
}

Task<void> StartOffsetSaver::wait_idle(Deadline deadline) { (void)co_await idle_.wait(environment_.executor, deadline); }

Task<void> StartOffsetSaver::run(runtime::StopToken stop) {
  runtime::Executor& executor = environment_.executor;
  while (!stop.stop_requested()) {
    const Result<void> woken = co_await has_work_.wait(executor, Deadline::never(), stop);
    if (!woken) break;
    has_work_.reset();
    const Result<void> saved = co_await save_scheduled();
    if (!saved && !is_failing_) {
      environment_.log.warning("cannot save the log start offsets, so DeleteRecords requests will time out: {}",
                               saved.error().describe());
    }
    is_failing_ = !saved;
    if (is_failing_ || scheduled_.empty()) idle_.set();
    if (is_failing_) (void)co_await runtime::sleep_until(executor, executor.now() + kFailureBackoff, stop);
  }
  idle_.set();
}

Task<Result<void>> StartOffsetSaver::save_scheduled() {
  std::vector<std::pair<PartitionRef, Offset>> starts;
  for (const PartitionId& id : std::exchange(scheduled_, {})) {
    const PartitionRef partition = partitions_.find(id.topic_id, id.index);
    if (partition && partition->has_unsaved_start_offset()) starts.emplace_back(partition, partition->log_start_offset());
  }
  if (starts.empty()) co_return Result<void>();
  WEIR_CO_CHECK(co_await logs_.save_start_offsets());
  // The checkpoint skips offline directories, whose logs have failed and are not fetched.
  for (const auto& [partition, start] : starts) partition->on_start_offset_saved(start);
  co_return Result<void>();
}

}  // namespace weir::replication
