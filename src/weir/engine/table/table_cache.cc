#include "weir/engine/table/table_cache.h"

#include <algorithm>
#include <utility>

#include "weir/base/backoff.h"
#include "weir/engine/query_snapshots.h"

namespace weir::engine {
namespace {

constexpr Backoff kFailedCacheBackoff{.first = 2s, .max = 1min};
// A cache gets this share of the free budget, and is dropped if less than the second share is free.
constexpr uint64_t kCacheBudgetShare = 2;
constexpr uint64_t kCacheReserveShare = 6;

bool lacks_room_for_caches(streams::MemoryBudget& budget) { return budget.available() < budget.bytes_max() / kCacheReserveShare; }

}  // namespace

void TableCache::set_indexes(std::vector<std::vector<size_t>> indexes) {
  indexes_ = std::move(indexes);
  if (job_ != nullptr) job_->view().set_indexes(indexes_);
}

Task<void> TableCache::request_ranges(std::shared_ptr<TableCache> self) {
  while (self->confirmed_ticket_ < self->wanted_ticket_) {
    const uint64_t ticket = self->wanted_ticket_;
    Result<StableRange> range = co_await read_stable_range(&self->context_.cluster, self->lane_, self->source_.topic,
                                                           self->range_, self->context_.stop.token());
    if (range && !range->continues(self->range_)) self->drop_job();
    self->last_request_ = range ? Result<void>() : fail(range.error());
    if (range) self->range_ = std::move(*range);
    WEIR_ASSERT(self->confirmed_ticket_ < ticket && ticket <= self->wanted_ticket_, ticket, self->confirmed_ticket_);
    self->confirmed_ticket_ = ticket;
    self->confirmations_.notify_all();
  }
}

Task<Result<StableRange>> TableCache::stable_range(uint64_t ticket, runtime::StopToken stop) {
  used_at_ = context_.env.executor.now();
  if (ticket > wanted_ticket_ && std::exchange(wanted_ticket_, ticket) == confirmed_ticket_)
    tasks_.spawn(&TableCache::request_ranges, shared_from_this());
  while (confirmed_ticket_ < ticket) WEIR_CO_CHECK(co_await confirmations_.wait(context_.env.executor, Deadline::never(), stop));
  WEIR_CO_CHECK(last_request_);
  WEIR_ASSERT(range_.topic != nullptr, ticket);
  co_return range_;
}

Task<std::shared_ptr<CacheJob>> TableCache::current_job(uint64_t ticket, runtime::StopToken stop) {
  const MonoTime began = context_.env.executor.now();
  Result<StableRange> range = co_await stable_range(ticket, stop);
  WEIR_ASSERT(!is_closed_ || job_ == nullptr);
  if (job_ != nullptr && job_->is_stopped()) drop_job();
  if (!range || is_closed_ || context_.env.executor.now() < replays_until_) co_return nullptr;
  if (job_ == nullptr && lacks_room_for_caches(context_.budget)) co_return nullptr;
  LiveOffsets stored;
  if (job_ == nullptr) stored = co_await read_live_offsets(&context_, live_offsets_path(context_, source_), source_.topic, stop);
  if (is_closed_) co_return nullptr;
  if (job_ == nullptr) {
    const streams::MemoryLimits limits{context_.options.memory_max, &context_.budget};
    job_ = std::make_shared<CacheJob>(
        context_, source_, std::min(limits.effective(), context_.budget.available() / kCacheBudgetShare), std::move(stored));
    job_->view().set_indexes(indexes_);
    tasks_.spawn(&CacheJob::run, job_);
  }
  std::shared_ptr<CacheJob> job = job_;
  const bool is_current = co_await job->catch_up(*range, stop);
  if (job == job_ && job->is_stopped()) drop_job();  // the replay needs the memory
  if (is_current) retry_delay_ = {};
  if (is_current && job == job_) {
    read_range_ = std::move(*range);
    recent_until_ = began + kRecentStateAgeMax;
  }
  co_return is_current ? std::move(job) : nullptr;
}

std::optional<TableState> TableCache::recent_state() {
  if (use_view() == nullptr || context_.env.executor.now() >= recent_until_ || needs_preparation(job_->view(), nullptr))
    return std::nullopt;
  return job_->state(read_range_);
}

Task<Result<TableState>> TableCache::current_state(uint64_t ticket, runtime::StopToken stop) {
  WEIR_CO_TRY(StableRange range, co_await stable_range(ticket, stop));
  const std::shared_ptr<CacheJob> job = co_await current_job(ticket, stop);
  if (job != nullptr) co_await streams::prepare_snapshot(&context_.env, job->view().snapshots(), source_.name, stop);
  if (job != nullptr && !job->is_stopped() && !stop.stop_requested()) co_return job->state(range);
  co_return TableState{std::move(range.topic), std::move(range.ends)};
}

streams::View* TableCache::use_view() {
  used_at_ = context_.env.executor.now();
  return job_ == nullptr || job_->is_stopped() ? nullptr : &job_->view();
}

void TableCache::drop_job() {
  if (job_ == nullptr) return;
  retry_delay_ = job_->has_failed() ? kFailedCacheBackoff.next(retry_delay_) : Duration::zero();
  replays_until_ = context_.env.executor.now() + retry_delay_;
  recent_until_ = {};
  std::exchange(job_, nullptr)->stop();
}

void TableCache::maintain() {
  if (job_ != nullptr && (job_->is_stopped() || job_->is_outdated() || lacks_room_for_caches(context_.budget))) drop_job();
}

void TableCache::close() {
  is_closed_ = true;
  drop_job();
}

}  // namespace weir::engine
