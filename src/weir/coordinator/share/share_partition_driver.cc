#include "weir/coordinator/share/share_partition_driver.h"

#include "weir/coordinator/share/fetched_batches.h"
#include "weir/coordinator/share/offset_reset.h"

namespace weir::coordinator::share {
namespace {

constexpr size_t kReadBytes = 1 << 20;  // per read of the log
constexpr int kReadsMax = 16;           // per request, while reads find nothing to deliver
constexpr Duration kLoadTimeout = 10s;
constexpr Duration kSaveTimeout = 5s;
constexpr Duration kSavePause = 1s;       // after a failed save
constexpr Duration kArchivePause = 25ms;  // doubles with each failed write of dead letters
constexpr int kArchiveFailuresMax = 6;    // from here on, the pause is constant and the failure is reported

// Whether another leader or an administrator has changed or deleted the state.
bool is_fenced(ErrorCode code) {
  return code == ErrorCode::kFencedStateEpoch || code == ErrorCode::kFencedLeaderEpoch || code == ErrorCode::kInvalidRequest ||
         code == ErrorCode::kGroupIdNotFound;
}

}  // namespace

SharePartitionDriver::SharePartitionDriver(ShareServices services, runtime::TaskGroup& tasks, DeadLetterWriter& dead_letters,
                                           ShareKey key, LeaderEpoch epoch, PlantedBugs planted)
    : services_(services), tasks_(tasks), dead_letters_(dead_letters), key_(std::move(key)), epoch_(epoch), planted_(planted) {}

GroupSettings SharePartitionDriver::settings() const {
  const metadata::MetadataImage& image = *services_.metadata.image();
  if (settings_offset_ != image.offset) {
    settings_offset_ = image.offset;
    settings_ = settings_of({image, services_.static_config, services_.self}, key_.group);
  }
  return settings_;
}

Result<replication::PartitionRef> SharePartitionDriver::leader_partition() {
  if (is_closed()) return fail(close_reason_);
  WEIR_TRY(replication::PartitionRef partition, find_led_partition(services_, key_));
  if (partition->leader_epoch() != epoch_) return fail(ErrorCode::kNotLeaderOrFollower);
  if (std::exchange(watched_, &*partition) != &*partition || !replication::PartitionWatch::is_linked()) {
    replication::PartitionWatch::unlink();
    partition->watch(*this);
  }
  return partition;
}

Task<Result<void>> SharePartitionDriver::wait_loaded(rpc::Patience patience) {
  if (!loaded_.is_set() && !is_saving_) {
    is_saving_ = true;  // blocks saves until the state is loaded
    tasks_.spawn(&SharePartitionDriver::load, shared_from_this());
  }
  const Result<void> loaded = co_await loaded_.wait(services_.environment.executor, patience.deadline, patience.stop);
  if (is_closed()) co_return fail(close_reason_);
  if (!loaded) co_return fail(ErrorCode::kNotLeaderOrFollower, "the share partition state is still loading");
  co_return Result<void>();
}

Task<void> SharePartitionDriver::load(std::shared_ptr<SharePartitionDriver> self) {
  const Result<void> read = co_await self->read_state();
  self->is_saving_ = false;
  if (!read && !self->is_closed()) self->close(read.error().code());
  self->loaded_.set();
  self->archive_if_needed();
}

Task<Result<void>> SharePartitionDriver::read_state() {
  const rpc::Patience patience{Deadline::at(now() + kLoadTimeout), {}};
  WEIR_CO_TRY(SavedState saved, co_await services_.persister.read(key_, epoch_, patience));
  if (saved.start == kNoOffset) {
    WEIR_CO_TRY(saved.start, co_await initial_start());
    // Save the start offset now; otherwise a later leader would resolve the reset strategy to a later offset.
    const Result<void> written =
        co_await services_.persister.write(key_, saved.state_epoch, epoch_, {.start = saved.start, .batches = {}}, patience);
    if (!written && written.error().code() == ErrorCode::kInvalidRequest) {
      co_return fail(ErrorCode::kGroupIdNotFound, "the share partition is not initialized for this group");
    }
    if (!written) co_return written;
  }
  if (is_closed()) co_return fail(close_reason_);
  state_epoch_ = saved.state_epoch;
  state_.emplace(saved.start, saved.batches, planted_);
  co_return Result<void>();
}

Task<Result<Offset>> SharePartitionDriver::initial_start() {
  WEIR_CO_TRY(const replication::PartitionRef partition, leader_partition());
  const OffsetReset reset = parse_offset_reset(settings().reset).value_or(OffsetReset());
  if (reset.strategy == OffsetReset::Strategy::kEarliest) co_return partition->log_start_offset();
  const Offset latest = partition->high_watermark();
  if (reset.strategy == OffsetReset::Strategy::kLatest) co_return latest;
  const TimestampMs from = services_.environment.clock.wall_ms() - reset.duration_ms;
  constexpr Duration kLookupTimeout = 30s;
  WEIR_CO_TRY(const auto found,
              co_await partition->offset_for_timestamp(from, latest, services_.codecs, Deadline::at(now() + kLookupTimeout)));
  co_return found ? found->offset : latest;
}

Task<Result<SharePartitionDriver::FetchResult>> SharePartitionDriver::fetch(FetchParams params) {
  FetchResult result;
  if (is_closed()) co_return fail(close_reason_);
  if (is_reading_ || !state_) co_return result;
  is_reading_ = true;
  const Result<void> done = co_await read_and_acquire(params, result);
  is_reading_ = false;
  wake_next();
  if (!done) co_return fail(done.error());
  co_return result;
}

Task<Result<void>> SharePartitionDriver::read_and_acquire(const FetchParams& params, FetchResult& result) {
  for (int reads = 0; reads < kReadsMax && result.acquired.empty(); ++reads) {
    WEIR_CO_TRY(const replication::PartitionRef partition, leader_partition());
    const GroupSettings current = settings();
    const auto isolation =
        current.is_read_committed ? replication::Isolation::kReadCommitted : replication::Isolation::kReadUncommitted;
    state_->update_log_start_offset(partition->log_start_offset(), current.limits);
    const std::optional<Offset> from = state_->next_read(current.limits);
    if (!from || *from >= partition->readable_end(isolation)) break;
    const auto fetched =
        co_await partition->fetch(*from, isolation, std::min(params.bytes_max, kReadBytes), params.at_least_one_batch);
    if (is_closed()) co_return fail(close_reason_);
    if (!fetched && fetched.error().code() == ErrorCode::kOffsetOutOfRange) continue;  // the log start offset has advanced
    if (!fetched) co_return fail(fetched.error());
    result.is_downloading = fetched->is_remote && fetched->slices.empty();
    downloading_ = result.is_downloading && params.at_least_one_batch ? *from : kNoOffset;
    if (fetched->slices.empty()) break;
    WEIR_CO_TRY(const FetchedBatches read, parse_batches(*fetched));
    const SharePartition::AcquireParams acquire_params{.holder = params.holder,
                                                       .records_max = params.records_max,
                                                       .is_strict_limit = params.is_strict_limit,
                                                       .batch_size = params.batch_size};
    result.acquired = state_->acquire(acquire_params, *from, read.batches, current.limits, now());
    save_if_needed();  // records over the delivery limit were archived
    result.records = bytes_of(read, fetched->slices, result.acquired);
    for (const SharedBytes& slice : result.records) result.bytes += slice.size();
    partition->traffic().bytes_out += result.bytes;
    if (!result.acquired.empty()) arm_at(now() + current.limits.lock);
  }
  co_return Result<void>();
}

Result<std::shared_ptr<SharePartitionDriver::Save>> SharePartitionDriver::acknowledge(Holder holder,
                                                                                      std::span<const Acknowledgement> batches) {
  WEIR_CHECK(leader_partition());
  if (!state_) return fail(ErrorCode::kNotLeaderOrFollower);
  const GroupSettings current = settings();
  WEIR_TRY(const uint64_t save, state_->acknowledge(holder, batches, current.limits, now()));
  if (save == 0) return nullptr;
  std::shared_ptr<Save> outcome = next_save_;
  save_if_needed();
  return outcome;
}

void SharePartitionDriver::release(Holder holder) {
  if (is_closed() || !state_) return;
  state_->release(holder, settings().limits, now());
  save_if_needed();
  wake_next();
}

void SharePartitionDriver::save_if_needed() {
  if (is_closed() || is_saving_ || !state_ || !state_->must_save()) return;
  is_saving_ = true;
  tasks_.spawn(&SharePartitionDriver::save, shared_from_this());
}

Task<void> SharePartitionDriver::save(std::shared_ptr<SharePartitionDriver> self) {
  runtime::Executor& executor = self->services_.environment.executor;
  while (!self->is_closed() && self->state_->must_save()) {
    const std::shared_ptr<Save> outcome = std::exchange(self->next_save_, std::make_shared<Save>());
    StateUpdate update = self->state_->begin_state_write();
    const rpc::Patience patience{Deadline::at(executor.now() + kSaveTimeout), {}};
    const Result<void> written =
        co_await self->services_.persister.write(self->key_, self->state_epoch_, self->epoch_, std::move(update), patience);
    if (!written) outcome->error = written.error().code();
    (void)self->state_->end_state_write(written.has_value());
    outcome->done.set();
    if (self->is_closed()) break;
    if (!written && is_fenced(written.error().code())) {
      self->close(ErrorCode::kNotLeaderOrFollower);
      break;
    }
    self->state_->expire(self->settings().limits, executor.now());  // locks that expired during the save
    self->arm_at(self->state_->next_expiry());
    self->wake_next();
    self->archive_if_needed();
    if (!written) (void)co_await runtime::sleep_until(executor, executor.now() + kSavePause);
  }
  self->is_saving_ = false;
}

void SharePartitionDriver::archive_if_needed() {
  if (is_archiving_ || pending_dead_letters() == 0) return;
  is_archiving_ = true;
  tasks_.spawn(&SharePartitionDriver::archive, shared_from_this());
}

Task<void> SharePartitionDriver::archive(std::shared_ptr<SharePartitionDriver> self) {
  while (!self->is_closed()) {
    if (const Result<replication::PartitionRef> partition = self->leader_partition(); !partition) {
      self->close(partition.error().code());
      break;
    }
    const std::vector<Archiving> ranges = self->state_->archiving(self->settings().limits);
    if (ranges.empty()) break;
    const Result<Offset> last = co_await self->dead_letters_.write(self->key_, ranges, self->closed_.token());
    if (self->is_closed()) break;
    if (!last) {
      co_await self->back_off(last.error());
      continue;
    }
    self->dead_letter_failures_ = 0;
    self->dead_letter_error_ = ErrorCode::kNone;
    self->state_->archive(ranges, *last);
    self->save_if_needed();
  }
  self->is_archiving_ = false;
}

// The first failures are expected while a topic is created, a leader changes or records are downloaded from tiered storage.
Task<void> SharePartitionDriver::back_off(Error error) {
  const bool has_timed_out = error.code() == ErrorCode::kRequestTimedOut || error.code() == ErrorCode::kDeadlineExceeded;
  dead_letter_failures_ = has_timed_out ? kArchiveFailuresMax : std::min(dead_letter_failures_ + 1, kArchiveFailuresMax);
  if (dead_letter_failures_ == kArchiveFailuresMax && std::exchange(dead_letter_error_, error.code()) != error.code()) {
    services_.environment.log.warning("share group {} cannot write to its dead-letter topic and will retry: {}", key_.group,
                                      error.describe());
  }
  const MonoTime next = now() + kArchivePause * (1 << dead_letter_failures_);
  const Result<void> slept = co_await runtime::sleep_until(services_.environment.executor, next, closed_.token());
  if (!slept) co_return;
  // A stalled partition saves nothing, so it would not notice that an administrator has reset or deleted its state.
  const rpc::Patience patience{Deadline::at(now() + kSaveTimeout), closed_.token()};
  const Result<SavedState> saved = co_await services_.persister.summary(key_, patience);
  if (saved && (saved->start == kNoOffset || saved->state_epoch != state_epoch_)) close(ErrorCode::kNotLeaderOrFollower);
}

void SharePartitionDriver::arm_at(MonoTime when) {
  if (when >= armed_for_ || is_closed()) return;
  armed_for_ = when;
  services_.environment.executor.arm(*this, when);
}

void SharePartitionDriver::on_fire() {
  armed_for_ = kFarFuture;
  if (is_closed()) return;
  state_->expire(settings().limits, now());
  arm_at(state_->next_expiry());
  save_if_needed();
  wake_next();
}

bool SharePartitionDriver::has_available() {
  const Result<replication::PartitionRef> partition = leader_partition();
  if (!partition) return true;  // the waiter must see the error
  const GroupSettings current = settings();
  const auto isolation =
      current.is_read_committed ? replication::Isolation::kReadCommitted : replication::Isolation::kReadUncommitted;
  const std::optional<Offset> from = state_ ? state_->next_read(current.limits) : std::nullopt;
  return from && *from != downloading_ && *from < (*partition)->readable_end(isolation);
}

void SharePartitionDriver::wake_next() {
  if (wait_entries_.empty() || is_reading_ || !has_available()) return;
  WaitEntry& first = wait_entries_.pop_front();
  first.was_woken = true;
  first.waiter->progress.set();
}

void SharePartitionDriver::on_progress() {
  downloading_ = kNoOffset;
  wake_next();
}

void SharePartitionDriver::close(ErrorCode reason) {
  if (is_closed()) return;
  close_reason_ = reason;
  closed_.request_stop();
  runtime::Timer::disarm();
  next_save_->error = reason;
  next_save_->done.set();
  loaded_.set();
  while (!wait_entries_.empty()) {
    WaitEntry& one = wait_entries_.pop_front();
    one.was_woken = true;
    one.waiter->progress.set();
  }
}

}  // namespace weir::coordinator::share
