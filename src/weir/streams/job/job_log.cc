#include "weir/streams/job/job_log.h"

#include <utility>

#include "weir/base/prefetch.h"

namespace weir::streams {

bool is_transient_log_error(const Error& error) {
  return error.code() == ErrorCode::kNoSpace || error.code() == ErrorCode::kUnavailable;
}

JobLog::JobLog(runtime::Environment& env, std::unique_ptr<EpochStore> store, Options options)
    : env_(env),
      options_(std::move(options)),
      store_(std::move(store)),
      tracker_(std::make_shared<DurableEpochTracker>([this] { is_awaited() ? options_.on_awaited() : request_sync(true); })),
      buffers_({.account_max = 0, .budget = options_.budget}, {}) {}

bool JobLog::is_settled() const {
  return store_->written_epoch() > 0 && store_->durable_epoch() == store_->written_epoch() && !store_->has_prepared();
}

void JobLog::prepare(EpochHeader head, std::span<TakenChanges> changes) {
  store_->prepare(std::move(head), changes);
  count_buffers();
}

void JobLog::prepare_part(std::span<Table* const> changed) {
  store_->prepare_part(changed);
  count_buffers();
}

Task<Result<bool>> JobLog::write(OnUnreadable on_unreadable, runtime::StopToken stop) {
  for (;;) {
    const Result<void> written = co_await store_->write();
    if (written) break;
    if (const Table* const table = store_->unreadable_table()) on_unreadable(*table, written.error());
    if (!is_transient_log_error(written.error())) co_return fail(written.error());
    if (!write_error_)
      env_.log.warning("job in {} cannot store its state; retrying: {}", options_.dir, written.error().describe());
    write_error_ = written.error().within("waiting for disk space to store the state");
    const Result<void> slept = co_await sleep_until(env_.executor, env_.executor.now() + kJobRetryDelay, stop);
    if (!slept) co_return false;
  }
  write_error_.reset();
  co_return true;
}

Task<Result<void>> JobLog::finish_failed_write() {
  if (failure_) co_return fail(*failure_);
  if (store_->has_prepared()) WEIR_CO_CHECK(co_await store_->write());
  co_return Result<void>();
}

Task<Result<void>> JobLog::write_durably(EpochHeader head, client::Patience patience) {
  if (failure_) co_return fail(*failure_);
  store_->prepare(std::move(head));
  WEIR_CO_CHECK(co_await store_->write());
  const Result<void> synced = co_await store_->sync(patience.deadline, patience.stop);
  if (!synced && synced.error().code() != ErrorCode::kUnavailable) failure_ = synced.error();
  if (synced) tracker_->advance(store_->durable_epoch());
  co_return synced;
}

void JobLog::prefetch() const {
  prefetch_object(*this);
  prefetch_object(*store_);
  __builtin_prefetch(tracker_.get());
}

}  // namespace weir::streams
