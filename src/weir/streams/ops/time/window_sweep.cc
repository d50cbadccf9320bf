#include "weir/streams/ops/time/window_sweep.h"

#include "weir/columnar/row.h"
#include "weir/streams/ops/time/event_time.h"

namespace weir::streams {
namespace {

// Tables with at most this many rows are scanned as soon as one of them has closed.
constexpr size_t kPromptSweepRowsMax = 4096;

}  // namespace

std::string first_key_after(TimestampUs closed) {
  std::string key;
  append_key(key, columnar::Value{{columnar::TypeKind::kTimestamp}, shifted_time(closed, 1)});
  return key;
}

bool WindowSweep::is_due(TimestampUs closed, std::span<Table* const> tables) const {
  if (closed == kNoTime || next_ < tables.size() * kRanges) return false;
  size_t rows = 0;
  for (const Table* table : tables) rows += table->size();
  if (rows == 0 || (rows > kPromptSweepRowsMax && closed < shifted_time(until_, every_us_))) return false;
  return least_ < first_key_after(closed);
}

void WindowSweep::run(TimestampUs closed, std::span<Table* const> tables, size_t rows) {
  if (is_due(closed, tables)) {
    until_ = closed;
    next_ = 0;
    end_ = first_key_after(closed);
    least_ = "\xFF";
  }
  for (size_t seen = 0; next_ < tables.size() * kRanges && seen < rows; ++next_) {
    tables[next_ / kRanges]->erase_in_range(next_ % kRanges, [&](std::string_view key, std::string_view) {
      ++seen;
      if (key < end_) return true;
      add(key);
      return false;
    });
  }
}

}  // namespace weir::streams
