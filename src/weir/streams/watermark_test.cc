#include "weir/streams/watermark.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace weir::streams {
namespace {

Watermark stream_at(TimestampUs time, bool is_idle = false) { return Watermark({.time = time, .is_idle = is_idle}); }
Watermark table_at(TimestampUs time, bool is_idle = true, bool is_catching_up = false) {
  return Watermark({.time = time, .has_time_column = false, .is_idle = is_idle, .is_catching_up = is_catching_up});
}

// Returns the watermarks for windows and for alerts. Checks that the order of merging does not matter.
std::pair<TimestampUs, TimestampUs> merged_times(std::vector<Watermark> sources) {
  Watermark forward;
  for (const Watermark& source : sources) forward.merge(source);
  Watermark backward;
  std::ranges::reverse(sources);
  for (Watermark source : sources) {
    source.merge(backward);
    backward = source;
  }
  EXPECT_EQ(forward.for_windows(), backward.for_windows());
  EXPECT_EQ(forward.for_alerts(), backward.for_alerts());
  return {forward.for_windows(), forward.for_alerts()};
}

using Times = std::pair<TimestampUs, TimestampUs>;

// Property: merged streams advance with the slowest. An idle stream keeps windows open but does not delay alerts. Fails if one
// stream makes the rows of another late, or if an idle or empty topic stops the watermark.
TEST(Watermark, merged_streams_use_the_minimum) {
  EXPECT_EQ(merged_times({stream_at(10), stream_at(20)}), Times(10, 10));
  EXPECT_EQ(merged_times({stream_at(10, true), stream_at(20)}), Times(10, 20));
  EXPECT_EQ(merged_times({stream_at(10, true), stream_at(20, true)}), Times(10, 20));
  EXPECT_EQ(merged_times({stream_at(kNoTime, true), stream_at(20)}), Times(20, 20));
  EXPECT_EQ(merged_times({Watermark::unknown(), stream_at(20)}), Times(kNoTime, kNoTime));
  EXPECT_EQ(merged_times({}), Times(kNoTime, kNoTime));
}

// Property: the idle clock of one stream lets the records of another advance the watermark, but silence alone does not. Fails if
// the state of a join grows for as long as one input is idle, or if a pause of both closes it.
TEST(Watermark, an_idle_stream_counts_with_its_idle_clock) {
  Watermark idle({.time = 10, .is_idle = true, .idle_clock = 50});
  EXPECT_EQ(merged_times({idle}), Times(10, 50));
  EXPECT_EQ(merged_times({idle, stream_at(20)}), Times(20, 20));
  EXPECT_EQ(merged_times({idle, stream_at(90)}), Times(50, 90));
  idle.merge(Watermark({.time = 20, .is_idle = true, .idle_clock = 60}));
  EXPECT_EQ(Times(idle.for_windows(), idle.idle_clock()), Times(20, 50));
}

// Property: a table that is joined with a stream neither advances nor delays it, except while the table is being loaded. Fails if
// the time of the table's last change is used as the stream's watermark.
TEST(Watermark, a_table_follows_the_stream) {
  EXPECT_EQ(merged_times({table_at(5), stream_at(20)}), Times(20, 20));
  EXPECT_EQ(merged_times({table_at(99), stream_at(20)}), Times(20, 20));
  EXPECT_EQ(merged_times({table_at(99, false), stream_at(20)}), Times(20, 20));
  EXPECT_EQ(merged_times({table_at(99), stream_at(20, true)}).first, 20);
  EXPECT_EQ(merged_times({table_at(5, false, true), stream_at(20)}), Times(kNoTime, 5));
  EXPECT_EQ(merged_times({table_at(5), stream_at(kNoTime, true)}), Times(5, 5));
}

}  // namespace
}  // namespace weir::streams
