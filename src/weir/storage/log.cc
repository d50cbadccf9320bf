#include "weir/storage/log.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/storage/log_core.h"

namespace weir::storage {

Log::Log(std::shared_ptr<Core> core) : core_(std::move(core)) {}
Log::~Log() = default;

Task<Result<std::unique_ptr<Log>>> Log::open(LogServices services, std::string path, LogOptions options, LogRecovery recovery,
                                             std::optional<std::vector<runtime::DirEntry>> files) {
  auto core = std::make_shared<Core>(services, std::move(path), options);
  WEIR_CO_CHECK(co_await core->load(recovery, std::move(files)));
  co_return std::unique_ptr<Log>(new Log(std::move(core)));
}

std::unique_ptr<Log> Log::make(LogServices services, std::string path, LogOptions options) {
  auto core = std::make_shared<Core>(services, std::move(path), options);
  core->start_empty();
  return std::unique_ptr<Log>(new Log(std::move(core)));
}

template <typename Call>
std::invoke_result_t<Call, Log::Core&> Log::ask(Call call) {
  for (;;) {
    const std::shared_ptr<Core> core = core_;
    auto result = co_await call(*core);
    if (result || core == core_) co_return result;
  }
}

Result<AppendResult> Log::append(SharedBytes batch, const AppendInfo& info) { return core_->append(std::move(batch), info); }
std::optional<TransactionGuard> Log::guard_transaction(const TransactionOpening& opening, TimestampMs now) {
  return core_->producers().guard(opening, now);
}
Result<Offset> Log::append_replicated(SharedBytes batches, LeaderEpoch current, bool may_use_reserve, Checksums checksums) {
  return core_->append_replicated(std::move(batches), current, may_use_reserve, checksums);
}

void Log::begin_epoch(LeaderEpoch epoch) { core_->assign_epoch(epoch, core_->context().offsets.end); }

Offset Log::start_offset() const { return core_->context().offsets.start; }
Offset Log::end_offset() const { return core_->context().offsets.end; }
Offset Log::written_end() const { return core_->context().offsets.written; }
Offset Log::durable_end() const { return core_->context().offsets.durable; }
Offset Log::recovery_point() const { return core_->flusher().recovery_point(); }
int64_t Log::size_bytes() const { return core_->segments().size_bytes(); }
Offset Log::oldest_segment() const { return core_->segments().first_base_offset(); }
Offset Log::oldest_txn_index() const { return core_->segments().first_with_txn_index(); }
const std::string& Log::path() const { return core_->context().path(); }
LeaderEpoch Log::latest_epoch() const { return core_->epochs().cache().latest(); }
const std::optional<Error>& Log::failure() const { return core_->context().status.failure(); }
bool Log::is_disk_full() const { return core_->context().services.directory.is_full(); }

Task<Result<void>> Log::written(Offset offset, Deadline deadline) {
  return ask([=](Core& core) { return core.writer().wait_written(offset, deadline); });
}
Task<Result<void>> Log::durable(Offset offset, Deadline deadline) {
  return ask([=](Core& core) { return core.flusher().wait_durable(offset, deadline); });
}
void Log::observe(LogObserver* observer) {
  WEIR_ASSERT(observer == nullptr || core_->context().observer == nullptr);
  core_->context().observer = observer;
}

Task<Result<ReadResult>> Log::read(Offset from, Offset below, size_t bytes_max, bool at_least_one_batch) {
  return ask([=](Core& core) { return core.reader().read(from, below, bytes_max, at_least_one_batch); });
}
Result<std::optional<ReadResult>> Log::read_tail(Offset from, Offset below, size_t bytes_max, bool at_least_one_batch) const {
  return core_->reader().read_tail(from, below, bytes_max, at_least_one_batch);
}
Task<std::optional<LogRange>> Log::find_range(Offset from, Offset below, size_t bytes_max) {
  return ask([=](Core& core) { return core.reader().find_range(from, below, bytes_max); });
}
Task<Result<std::optional<TimestampOffset>>> Log::offset_for_timestamp(TimestampMs target, Offset below, codec::Codecs& codecs) {
  return ask([=, &codecs](Core& core) { return core.reader().offset_for_timestamp(target, below, codecs); });
}
Task<Result<std::optional<TimestampOffset>>> Log::max_timestamp(codec::Codecs& codecs, Deadline deadline) {
  return ask([=, &codecs](Core& core) { return core.reader().max_timestamp(codecs, deadline); });
}

EpochEnd Log::end_offset_for_epoch(LeaderEpoch epoch) const {
  const LeaderEpochCache::End found = core_->epochs().cache().end_of(epoch, core_->context().offsets.end);
  return {found.leader_epoch, found.end_offset};
}
LeaderEpoch Log::epoch_at(Offset offset) const { return core_->epochs().cache().at(offset); }

Task<Result<std::vector<AbortedTransaction>>> Log::aborted_transactions(Offset from, Offset below) {
  return ask([=](Core& core) { return core.reader().aborted_transactions(from, below); });
}

Offset Log::last_stable_offset(Offset high_watermark) const {
  if (core_->context().options.planted_stable_too_high) return high_watermark;
  const std::optional<Offset> unstable = core_->producers().first_unstable(high_watermark);
  return unstable && *unstable < high_watermark ? std::max(*unstable, core_->context().offsets.start) : high_watermark;
}

std::vector<ProducerInfo> Log::producers() const {
  std::vector<ProducerInfo> rows;
  for (const auto& [id, entry] : core_->producers().producers()) {
    rows.push_back(
        {id, entry.epoch, entry.last_sequence(), entry.last_timestamp, entry.coordinator_epoch, entry.transaction_start});
  }
  std::sort(rows.begin(), rows.end(), [](const ProducerInfo& a, const ProducerInfo& b) { return a.producer_id < b.producer_id; });
  return rows;
}

void Log::expire_producers(TimestampMs now) {
  core_->producers().expire(now - core_->context().options.producer_id_expiration_ms);
}

Task<Result<void>> Log::advance_start_offset(Offset offset, Offset high_watermark, Deadline deadline) {
  return ask([=](Core& core) { return core.advance_start_offset(offset, high_watermark, deadline); });
}
Task<Result<void>> Log::truncate_to(Offset offset) {
  return ask([=](Core& core) { return core.truncate_to(offset); });
}
Task<Result<void>> Log::truncate_fully_and_start_at(Offset offset) {
  return ask([=](Core& core) { return core.truncate_fully_and_start_at(offset); });
}
Task<Result<int>> Log::apply_retention(Offset high_watermark, TimestampMs now, RetentionHold* hold) {
  return ask([=](Core& core) { return core.apply_retention(high_watermark, now, hold); });
}
int64_t Log::expedite_deletions() { return core_->remover().expedite(); }
Task<Result<void>> Log::flush() {
  return ask([=](Core& core) { return core.flush(); });
}
Task<Result<void>> Log::close() { return core_->close(); }
Task<void> Log::abandon() { return core_->abandon(); }

const LogOptions& Log::options() const { return core_->context().options; }
void Log::set_options(const LogOptions& options) {
  const LogOptions before = std::exchange(core_->context().options, options);
  core_->context().options.keep_planted(before);
  if (options.promotion_epoch != before.promotion_epoch) core_->forget_mirrored_producers();
  core_->flusher().on_options_changed();
}
void Log::note_high_watermark(Offset high_watermark) { core_->noted_high_watermark = high_watermark; }
Offset Log::noted_high_watermark() const { return core_->noted_high_watermark; }

Offset Log::local_start_offset() const { return core_->context().offsets.local_start(); }
bool Log::is_tiered() const { return core_->context().tier_file.exists(); }
Task<Result<void>> Log::set_tiered(bool is_tiered) {
  return ask([=](Core& core) { return core.set_tiered(is_tiered); });
}
void Log::advance_local_start(Offset offset) { core_->advance_local_start(offset); }
Task<Result<void>> Log::restart_after(TieredHistory history) {
  WEIR_CO_CHECK(ProducerState().load(history.producers, history.end));
  co_return co_await ask([&](Core& core) { return core.truncate_fully_and_start_at(history.end, &history); });
}
Task<Result<std::vector<SegmentSummary>>> Log::summarize_segments() {
  return ask([=](Core& core) { return core.summarize_local_segments(); });
}
int64_t Log::bytes_from(Offset offset) const { return core_->segments().size_bytes(core_->segments().index_of(offset)); }
Task<Result<void>> Log::roll() {
  return ask([=](Core& core) { return core.roll_now(); });
}
Task<Result<Bytes>> Log::producer_snapshot(Offset offset) {
  return ask([=](Core& core) { return core.snapshots().read(offset); });
}
const LeaderEpochCache& Log::epochs() const { return core_->epochs().cache(); }

Task<Result<void>> Log::hold() { return core_->hold(); }
void Log::release() { core_->release(); }
void Log::directory_renamed(std::string path) { core_->context().files.set_path(std::move(path)); }
void Log::go_on_in(Log& copy) {
  copy.core_->take_over_from(*core_);
  std::swap(core_, copy.core_);
  core_->release();
  copy.core_->release();
}

}  // namespace weir::storage
