#include "weir/storage/retention.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "weir/base/assert.h"

namespace weir::storage {
namespace {

// Formats as "1970-01-21 07:52:39 UTC", or as a number outside the years 1970 to 9999.
std::string date_text(TimestampMs timestamp) {
  using namespace std::chrono;
  constexpr TimestampMs kYear10000 = 253'402'300'800'000;
  if (timestamp < 0 || timestamp >= kYear10000) return fmt::format("timestamp {}", timestamp);
  const sys_seconds time(seconds(timestamp / 1000));
  const sys_days day = floor<days>(time);
  const year_month_day date(day);
  const hh_mm_ss clock(time - day);
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02} UTC", int(date.year()), unsigned(date.month()), unsigned(date.day()),
                     clock.hours().count(), clock.minutes().count(), clock.seconds().count());
}

int64_t total_bytes(std::span<const SegmentSummary> segments) {
  int64_t size = 0;
  for (const SegmentSummary& segment : segments) size += segment.size_bytes;
  return size;
}

// Describes segments that expired by time.
RemovalMessage describe_old(std::span<const SegmentSummary> expired, int64_t retention_ms) {
  const SegmentSummary& newest = *std::ranges::max_element(expired, {}, &SegmentSummary::largest_timestamp);
  RemovalMessage note{
      fmt::format("the newest record is from {}, retention.ms = {}", date_text(newest.largest_timestamp), retention_ms)};
  // Use 128 bits, because a producer can send any timestamp.
  const auto expired_on_arrival = [&](const SegmentSummary& segment) {
    return segment.written_ms >= 0 && static_cast<__int128>(segment.written_ms) - segment.largest_timestamp > retention_ms;
  };
  note.is_warning = std::ranges::any_of(expired, expired_on_arrival);
  if (note.is_warning)
    note.text += "; some records had already expired on arrival, so check that the producer sends timestamps in milliseconds";
  return note;
}

}  // namespace

std::vector<RetentionRule> expired_segments(std::span<const SegmentSummary> segments, const LogOptions& options, Offset log_start,
                                            Offset high_watermark, TimestampMs now) {
  int64_t size = total_bytes(segments);
  std::vector<RetentionRule> rules;
  for (const SegmentSummary& segment : segments) {
    WEIR_ASSERT(segment.base_offset <= segment.next_offset, segment.base_offset, segment.next_offset);
    const bool is_last = rules.size() + 1 == segments.size();
    if (segment.next_offset > high_watermark || (is_last && segment.size_bytes == 0)) break;
    const bool too_old =
        options.cleanup_delete && options.retention_ms >= 0 && now - segment.largest_timestamp > options.retention_ms;
    // A segment expires by size only if the log still has at least retention.bytes without it.
    const bool too_large =
        options.cleanup_delete && options.retention_bytes >= 0 && size - segment.size_bytes >= options.retention_bytes;
    const bool below_start = !is_last && segment.next_offset <= log_start;
    if (too_old)
      rules.push_back(RetentionRule::kTime);
    else if (too_large)
      rules.push_back(RetentionRule::kSize);
    else if (below_start)
      rules.push_back(RetentionRule::kLogStart);
    else
      break;
    size -= segment.size_bytes;
  }
  return rules;
}

std::vector<RemovalMessage> describe_removal(std::span<const SegmentSummary> segments, std::span<const RetentionRule> rules,
                                             const LogOptions& options, Offset log_start) {
  WEIR_ASSERT(rules.size() <= segments.size(), rules.size(), segments.size());
  std::vector<RemovalMessage> notes;
  for (size_t begin = 0; begin < rules.size();) {
    size_t end = begin + 1;
    while (end < rules.size() && rules[end] == rules[begin]) ++end;
    const std::span<const SegmentSummary> expired = segments.subspan(begin, end - begin);
    RemovalMessage message;
    switch (rules[begin]) {
      case RetentionRule::kTime: message = describe_old(expired, options.retention_ms); break;
      case RetentionRule::kSize:
        message.text =
            fmt::format("{} bytes remain, retention.bytes = {}", total_bytes(segments.subspan(end)), options.retention_bytes);
        break;
      case RetentionRule::kLogStart: message.text = fmt::format("the log start offset is {}", log_start); break;
    }
    message.text = fmt::format("deleting records below offset {} (segments: {}, bytes: {}): {}", expired.back().next_offset,
                               expired.size(), total_bytes(expired), message.text);
    notes.push_back(std::move(message));
    begin = end;
  }
  return notes;
}

}  // namespace weir::storage
