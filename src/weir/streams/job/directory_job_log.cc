#include "weir/streams/job/directory_job_log.h"

#include <utility>

namespace weir::streams {

void DirectoryJobLog::request_sync(bool is_urgent) {
  is_sync_urgent_ = is_sync_urgent_ || is_urgent;
  wakeups_.notify_all();
}

Task<Result<chain::LogTopic>> DirectoryJobLog::initialize(LogCatalog catalog, std::vector<Table*> tables, EpochHeader head,
                                                          client::Patience) {
  WEIR_CO_CHECK(co_await files().initialize(CheckpointEncoder(std::move(catalog), std::move(tables), std::move(head))));
  co_return chain::LogTopic();
}

void DirectoryJobLog::begin_epochs() {
  if (!options_.dir.empty()) tasks_.spawn(&sync_loop, this);
}

Task<void> DirectoryJobLog::end_run() {
  is_ending_ = true;
  wakeups_.notify_all();
  (void)co_await tasks_.join();
}

Task<void> DirectoryJobLog::sync_loop(DirectoryJobLog* self) {
  runtime::Executor& executor = self->env_.executor;
  EpochStore& store = *self->store_;
  MonoTime synced_at = executor.now();
  for (;;) {
    const bool is_behind = store.durable_epoch() < store.written_epoch();
    const MonoTime due = is_behind ? synced_at + self->sync_interval_ : kFarFuture;
    if (!is_behind && self->is_ending_) co_return;
    if (!self->is_ending_ && !(is_behind && self->is_sync_urgent_) && executor.now() < due) {
      (void)co_await self->wakeups_.wait(executor, Deadline::at(due));
      continue;
    }
    self->is_sync_urgent_ = false;
    const Result<void> synced = co_await store.sync();
    synced_at = executor.now();
    if (!synced && (self->is_ending_ || !is_transient_log_error(synced.error()))) {
      self->failure_ = synced.error();
      self->options_.on_change();
      co_return;
    }
    self->tracker_->advance(store.durable_epoch());
    self->options_.on_change();
  }
}

}  // namespace weir::streams
