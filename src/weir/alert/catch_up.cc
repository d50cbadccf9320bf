#include "weir/alert/catch_up.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "weir/alert/metadata_table.h"
#include "weir/base/assert.h"

namespace weir::alert {
namespace {

constexpr std::string_view kCatchUpKey = "catching up with";

}  // namespace

void CatchUp::begin(TimestampUs time, bool has_rows) {
  if (find_metadata(metadata_, kCatchUpKey) != time) put_metadata(metadata_, kCatchUpKey, time);
  old_before_ = time;
  end_ = tick_of(time);
  last_ = {streams::kNoTime};
  awaits_sources_ = true;
  has_old_rows_ = has_rows;
}

void CatchUp::on_restored() {
  if (const std::optional<TimestampUs> time = find_metadata(metadata_, kCatchUpKey)) begin(*time, true);
}

void CatchUp::observe(const columnar::Column& timestamps, uint32_t rows) {
  WEIR_ASSERT(awaits_sources_, end_);
  for (uint32_t row = 0; row < rows && !has_old_rows_; ++row)
    has_old_rows_ = timestamps.is_null(row) || timestamps.get<TimestampUs>(row) < old_before_;
}

void CatchUp::on_caught_up(const LastRows& last) {
  WEIR_ASSERT(awaits_sources_, end_);
  awaits_sources_ = false;
  last_ = last;
  end_ = std::min(end_, last.tick);
}

void CatchUp::expire(TimestampUs time, TimestampUs now) {
  if (now >= last_.events_until) end_ = std::min(end_, std::max(time, last_.table_tick));
  if (old_before_ == streams::kNoTime || time < end_) return;
  metadata_.erase(kCatchUpKey);
  old_before_ = streams::kNoTime;
  awaits_sources_ = false;
}

}  // namespace weir::alert
