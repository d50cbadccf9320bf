#include "weir/storage/clean/cleanable_log.h"

#include <algorithm>

#include "weir/storage/log_core.h"

namespace weir::storage {

Task<void> CleanableLog::run(Log::Core* core, std::shared_ptr<LogTask> task) {
  co_await task->run(CleanableLog(core));
  task->finished.set();
}

bool CleanableLog::begin(std::shared_ptr<LogTask> task) {
  if (!core_->context().status.check_open()) return false;
  core_->tasks().spawn(&CleanableLog::run, core_, std::move(task));
  return true;
}

LogFiles& CleanableLog::files() const { return core_->context().files; }
runtime::StopToken CleanableLog::stop() const { return core_->context().stop.token(); }
const LogServices& CleanableLog::services() const { return core_->context().services; }
const std::string& CleanableLog::path() const { return core_->context().path(); }
const LogOptions& CleanableLog::options() const { return core_->context().options; }
uint64_t CleanableLog::generation() const { return core_->segments().generation(); }

Offset CleanableLog::cleaned_end(const Log& log) { return log.core_->cleaned_end; }
// A checkpoint beyond the log end refers to lost records, whose offsets will be reused.
void CleanableLog::set_cleaned_end(Offset end) { core_->cleaned_end = end <= core_->context().offsets.end ? end : kNoOffset; }
Offset CleanableLog::dirty() const { return std::max(core_->cleaned_end, core_->context().offsets.start); }

Offset CleanableLog::stable_end() const {
  const Offset high_watermark = std::min(core_->noted_high_watermark, core_->context().offsets.durable);
  const std::optional<Offset> unstable = core_->producers().first_unstable(high_watermark);
  return std::min(high_watermark, unstable.value_or(high_watermark));
}

Offset CleanableLog::sealed_end() const { return core_->segments().writing()->base_offset(); }

std::vector<std::shared_ptr<Segment>> CleanableLog::sealed() const {
  const auto count = static_cast<ptrdiff_t>(core_->segments().count_behind_writer());
  return {core_->segments().all().begin(), core_->segments().all().begin() + count};
}

ProducerLastBatches CleanableLog::producers() const {
  ProducerLastBatches last;
  for (const auto& [id, entry] : core_->producers().producers()) {
    ProducerLastBatch& one = last[id];
    one.epoch = entry.epoch;
    if (entry.batch_count > 0) one.data = entry.batches[entry.batch_count - 1].last_offset;
  }
  return last;
}

Task<Result<std::vector<AbortedTransaction>>> CleanableLog::aborted(Offset below) const {
  return core_->reader().aborted_transactions(core_->segments().first_base_offset(), below);
}

}  // namespace weir::storage
