#include "weir/streams/ops/window_sweep.h"

#include <vector>

#include "weir/columnar/row.h"
#include "weir/streams/ops/window.h"

namespace weir::streams {
namespace {

// The event-time interval between full scans. State is therefore kept up to an eighth longer than necessary.
constexpr int64_t kSweepEveryUs = kWindowRetentionUs / 8;

}  // namespace

void WindowSweep::run(TimestampUs watermark, std::span<Table* const> tables, size_t rows) {
  const size_t ranges = tables.size() * kRanges;
  if (next_ >= ranges) {
    if (watermark < kNoTime + kWindowRetentionUs + window_us_) return;
    const TimestampUs until = watermark - kWindowRetentionUs - window_us_;
    if (until_ != kNoTime && until - until_ < kSweepEveryUs) return;
    until_ = until;
    next_ = 0;
    end_.clear();
    append_key(end_, columnar::Value{time_, until + 1});
  }
  std::vector<std::string_view> gone;
  for (size_t seen = 0; next_ < ranges && seen < rows; ++next_) {
    Table& table = *tables[next_ / kRanges];
    gone.clear();
    table.scan_range(next_ % kRanges, [&](std::string_view key, std::string_view) {
      ++seen;
      if (key < end_) gone.push_back(key);
      return true;
    });
    for (const std::string_view key : gone) table.erase(key);
  }
}

}  // namespace weir::streams
