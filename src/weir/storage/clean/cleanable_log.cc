#include "weir/storage/clean/cleanable_log.h"

#include <algorithm>

#include "weir/storage/log_core.h"

namespace weir::storage {

Task<void> LogToClean::run(Log::Core* core, std::shared_ptr<LogErrand> errand) {
  co_await errand->run(LogToClean(core));
  errand->over.set();
}

bool LogToClean::begin(std::shared_ptr<LogErrand> errand) {
  if (!core_->ready()) return false;
  core_->tasks_.spawn(&LogToClean::run, core_, std::move(errand));
  return true;
}

runtime::StopToken LogToClean::stop() const { return core_->stop_.token(); }
const LogServices& LogToClean::services() const { return core_->services; }
const std::string& LogToClean::path() const { return core_->path; }
const LogOptions& LogToClean::options() const { return core_->options; }
uint64_t LogToClean::cuts() const { return core_->cuts_; }

Offset LogToClean::cleaned_end(const Log& log) { return log.core_->cleaned_end; }
// A checkpoint beyond the end is of records that are lost: others will have their offsets.
void LogToClean::note_cleaned(Offset end) { core_->cleaned_end = end <= core_->end ? end : kNoOffset; }
Offset LogToClean::dirty() const { return std::max(core_->cleaned_end, core_->log_start); }

Offset LogToClean::decided() const {
  const Offset high_watermark = std::min(core_->noted_high_watermark, core_->durable_end);
  const std::optional<Offset> unstable = core_->producers.first_unstable(high_watermark);
  return std::min(high_watermark, unstable.value_or(high_watermark));
}

Offset LogToClean::sealed_end() const { return core_->writing_->base_offset(); }

std::vector<std::shared_ptr<Segment>> LogToClean::sealed() const {
  const auto count = static_cast<ptrdiff_t>(core_->segment_index(sealed_end()));
  return {core_->segments_.begin(), core_->segments_.begin() + count};
}

LastOfProducers LogToClean::producers() const {
  LastOfProducers last;
  for (const auto& [id, entry] : core_->producers.producers()) {
    LastOfProducer& one = last[id];
    one.epoch = entry.epoch;
    if (entry.batch_count > 0) one.data = entry.batches[entry.batch_count - 1].last_offset;
  }
  return last;
}

Task<Result<std::vector<AbortedTransaction>>> LogToClean::aborted(Offset below) const {
  return core_->aborted_transactions(core_->segments_.front()->base_offset(), below);
}

}  // namespace weir::storage
