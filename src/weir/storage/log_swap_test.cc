// Loading a log after a shutdown during a segment swap, with the files as Kafka leaves them.
#include <gtest/gtest.h>

#include <numeric>

#include "weir/base/rounds_test.h"
#include "weir/storage/segment_files.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::storage {
namespace {

using namespace testing;
using runtime::SimWorld;

constexpr LogOptions kSmallSegments{.segment_bytes = 1000, .index_interval_bytes = 200};
constexpr int kRecords = 60;
constexpr std::string_view kPlainSuffixes[] = {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix};

std::string swap_path(Offset base, std::string_view suffix, std::string_view mark = {}) {
  return fmt::format("{}/{}{}", kLogPath, segment_file_name(base, suffix), mark);
}

// Returns the base offsets of the segments.
Task<std::vector<Offset>> segment_bases(runtime::Environment& env) {
  std::vector<Offset> bases;
  const auto files = co_await env.disk.list(std::string(kLogPath));
  for (const runtime::DirEntry& file : *files) {
    const auto name = parse_segment_file_name(file.name);
    if (name && name->suffix == kLogSuffix && name->mark.empty()) bases.push_back(name->base);
  }
  co_return bases;
}

// Creates a cleanly closed log of several segments, with one record per batch.
Task<std::vector<Offset>> write_segments(runtime::Environment& env) {
  LogKit kit(env);
  auto log = co_await kit.open(kSmallSegments);
  for (int i = 0; i < kRecords; ++i)
    EXPECT_TRUE((*log)->append(make_batch({.value_bytes = 20, .timestamp = 1000 + i}), client()));
  EXPECT_TRUE(co_await (*log)->close());
  const std::vector<Offset> bases = co_await segment_bases(env);
  EXPECT_GE(bases.size(), 5u);
  co_return bases;
}

// Concatenates the .log files of `merged` into a .swap file.
Task<void> merge(runtime::Environment& env, std::vector<Offset> merged) {
  Bytes all;
  for (const Offset base : merged) {
    const Bytes bytes = *co_await runtime::read_file(env.disk, swap_path(base, kLogSuffix), 1 << 20);
    all.insert(all.end(), bytes.begin(), bytes.end());
  }
  EXPECT_TRUE(co_await runtime::write_file_atomically(env.disk, swap_path(merged.front(), kLogSuffix, kSwapSuffix), all));
}

// Returns the offsets of all records, in read order.
Task<std::vector<int64_t>> read_offsets(Log& log) {
  std::vector<int64_t> offsets;
  for (Offset at = log.start_offset(); at < log.end_offset();) {
    const Result<ReadResult> read = co_await log.read(at, log.end_offset(), 1 << 20, true);
    EXPECT_TRUE(read && read->bytes > 0) << at.value();
    if (!read || read->bytes == 0) break;
    for (const auto& [first, last] : spans(*read)) offsets.push_back(first);
    at = read->next_offset;
  }
  co_return offsets;
}

std::vector<int64_t> every_offset() {
  std::vector<int64_t> offsets(kRecords);
  std::iota(offsets.begin(), offsets.end(), 0);
  return offsets;
}

Task<void> expect_whole(runtime::Environment& env, LogRecovery recovery, size_t segments) {
  LogKit kit(env);
  auto log = co_await kit.open(kSmallSegments, recovery);
  EXPECT_TRUE(log) << log.error().describe();
  if (!log) co_return;
  EXPECT_EQ(co_await read_offsets(**log), every_offset());
  EXPECT_EQ((co_await segment_bases(env)).size(), segments);
  const auto appended = (*log)->append(make_batch({}), client());
  EXPECT_TRUE(appended && appended->base_offset == Offset(kRecords));
  EXPECT_TRUE(co_await (*log)->close());
  const auto files = co_await env.disk.list(std::string(kLogPath));
  for (const runtime::DirEntry& file : *files) EXPECT_FALSE(file.name.ends_with(kSwapSuffix));
}

template <typename Body>
void on_a_node(Body body) {
  SimWorld world(1);
  runtime::SimNode& node = world.add_node("broker");
  runtime::Environment environment = node.environment();
  world.run(node, body(environment));
}

Task<void> merged_segments(runtime::Environment& env) {
  const std::vector<Offset> bases = co_await write_segments(env);
  // Merge from the second segment on, with all old segments present or the oldest already renamed to .deleted.
  co_await merge(env, {bases[1], bases[2], bases[3]});
  EXPECT_TRUE(co_await env.disk.rename(swap_path(bases[1], kLogSuffix), swap_path(bases[1], kLogSuffix, kDeletedSuffix)));
  co_await expect_whole(env, {.recovery_point = Offset(kRecords)}, bases.size() - 2);
}
// Property: a merged segment replaces all of its source segments, and each record appears once. Fails if only the segment of the
// same name is replaced, so that a reader continues in the old segments and skips records.
TEST(LogSwap, merged_segments_replace_the_old_ones) { on_a_node(merged_segments); }

Task<void> split_segment(runtime::Environment& env) {
  const std::vector<Offset> bases = co_await write_segments(env);
  // One segment is split in two. The second .log file already has its final name, and the first does not.
  for (const std::string_view suffix : kPlainSuffixes) {
    EXPECT_TRUE(co_await env.disk.rename(swap_path(bases[1], suffix), swap_path(bases[1], suffix, kSwapSuffix)));
  }
  co_await merge(env, {bases[0]});
  co_await expect_whole(env, {.recovery_point = Offset(0)}, bases.size());
}
// Property: all parts of a split segment are put in place, whichever of them were already renamed.
TEST(LogSwap, parts_of_a_split_segment_are_put_in_place) { on_a_node(split_segment); }

Task<void> damaged_swap(runtime::Environment& env) {
  const std::vector<Offset> bases = co_await write_segments(env);
  for (const size_t cut : {size_t{0}, size_t{70}, size_t{1500}}) {
    co_await merge(env, {bases[0], bases[1], bases[2]});
    const std::string path = swap_path(bases[0], kLogSuffix, kSwapSuffix);
    EXPECT_TRUE(co_await (*co_await env.disk.open(path, runtime::OpenMode::kReadWrite))->truncate(cut));
    LogKit kit(env);
    auto log = co_await kit.open(kSmallSegments, {.recovery_point = Offset(kRecords)});
    EXPECT_TRUE(log);
    if (!log) co_return;
    EXPECT_EQ(co_await read_offsets(**log), every_offset()) << cut;
    EXPECT_TRUE(co_await (*log)->close());
    EXPECT_EQ(co_await segment_bases(env), bases) << cut;
  }
}
// Property: an incomplete merged segment does not replace complete segments.
TEST(LogSwap, a_corrupt_swap_is_dropped_if_the_old_segments_exist) { on_a_node(damaged_swap); }

Task<void> prepare_merge(runtime::Environment* env, size_t* segments) {
  const std::vector<Offset> bases = co_await write_segments(*env);
  co_await merge(*env, {bases[0], bases[1], bases[2]});
  *segments = bases.size() - 2;
}
Task<void> open_until_the_power_goes(runtime::Environment* env, LogRecovery recovery) {
  LogKit kit(*env);
  (void)co_await kit.open(kSmallSegments, recovery);
}

// Property: a swap survives a power failure at any point of the start that completes it, and of the next start. Fails if an old
// segment is deleted before the new one is verified, or a rename is assumed to be durable too early.
TEST(LogSwap, a_swap_survives_power_cuts) {
  for (uint64_t seed = 0; seed < rounds(400); ++seed) {
    SCOPED_TRACE(seed);
    SimWorld world(seed);
    runtime::SimNode& node = world.add_node("broker");
    runtime::Environment environment = node.environment();
    Prng prng = world.stream("test", "swap");
    const LogRecovery recovery{.recovery_point = Offset(prng.chance(50) ? kRecords : 0)};
    size_t segments = 0;
    world.run(node, prepare_merge(&environment, &segments));
    for (int cut = 0; cut < 2; ++cut) {
      node.spawn(&open_until_the_power_goes, &environment, recovery);
      world.run_for(Duration(prng.below(6'000'000)));
      world.power_cycle(node, runtime::LoseUnsynced::kBySeed);
    }
    world.run(node, expect_whole(environment, recovery, segments));
  }
}

}  // namespace
}  // namespace weir::storage
