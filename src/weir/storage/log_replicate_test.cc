// A follower's log, which stores the leader's batches unchanged.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::storage {
namespace {

using namespace testing;
using runtime::SimWorld;

constexpr std::string_view kCopyPath = "/data/copy-0";

Task<Result<std::unique_ptr<Log>>> open_copy(LogKit& kit, LogRecovery recovery = {}) {
  return Log::open(kit.services(), std::string(kCopyPath), {.segment_bytes = 4000}, recovery);
}

// Replicates all batches after the end of `copy`, in responses of random size.
Task<void> catch_up(Log& leader, Log& copy, Prng& prng) {
  EXPECT_TRUE(co_await leader.written(leader.end_offset(), Deadline::never()));
  while (copy.end_offset() < leader.end_offset()) {
    const auto read = co_await leader.read(copy.end_offset(), leader.end_offset(), 1 + prng.below(3000), true);
    EXPECT_TRUE(read) << read.error().describe();
    if (!read) co_return;
    const Result<Offset> end = copy.append_replicated(SharedBytes::copy_of(joined(*read)), leader.latest_epoch());
    EXPECT_TRUE(end) << end.error().describe();
    if (!end) co_return;
    EXPECT_EQ(*end, read->next_offset);
  }
  EXPECT_TRUE(co_await copy.written(copy.end_offset(), Deadline::never()));
}

Task<Bytes> everything(Log& log) {
  Bytes all;
  for (Offset at = log.start_offset(); at < log.end_offset();) {
    const auto read = co_await log.read(at, log.end_offset(), 1 << 20, true);
    EXPECT_TRUE(read && read->next_offset > at);
    if (!read || read->next_offset <= at) break;
    const Bytes some = joined(*read);
    all.insert(all.end(), some.begin(), some.end());
    at = read->next_offset;
  }
  co_return all;
}

SharedBytes some_batch(Prng& prng, std::array<int32_t, 3>& sequences) {
  const size_t producer = prng.below(4);
  const int records = static_cast<int>(prng.between(1, 5));
  BatchSpec spec{.records = records, .value_bytes = prng.below(300)};
  if (producer < sequences.size()) {
    spec.producer_id = ProducerId(static_cast<int64_t>(producer));
    spec.producer_epoch = ProducerEpoch(0);
    spec.base_sequence = std::exchange(sequences[producer], sequences[producer] + records);
    spec.is_transactional = producer == 0;
  }
  return make_batch(spec);
}

void expect_same(const Log& leader, const Log& copy) {
  EXPECT_EQ(copy.end_offset(), leader.end_offset());
  EXPECT_EQ(copy.latest_epoch(), leader.latest_epoch());
  EXPECT_EQ(copy.last_stable_offset(copy.end_offset()), leader.last_stable_offset(leader.end_offset()));
  const std::vector<ProducerInfo> here = copy.producers();
  const std::vector<ProducerInfo> there = leader.producers();
  EXPECT_EQ(here.size(), there.size());
  for (size_t i = 0; i < std::min(here.size(), there.size()); ++i) {
    EXPECT_EQ(here[i].producer_id, there[i].producer_id);
    EXPECT_EQ(here[i].last_sequence, there[i].last_sequence);
    EXPECT_EQ(here[i].transaction_start, there[i].transaction_start);
  }
  for (int32_t epoch = 0; epoch <= leader.latest_epoch().value(); ++epoch) {
    EXPECT_EQ(copy.end_offset_for_epoch(LeaderEpoch(epoch)).end_offset,
              leader.end_offset_for_epoch(LeaderEpoch(epoch)).end_offset);
  }
}

Task<void> a_copy(runtime::Environment& env, uint64_t seed) {
  Prng prng(seed);
  LogKit kit(env);
  auto leader = co_await kit.open({.segment_bytes = 4000});
  auto copy = co_await open_copy(kit);
  EXPECT_TRUE(leader && copy);
  std::array<int32_t, 3> sequences{};
  int32_t epoch = 0;
  for (int i = 0; i < 60; ++i) {
    if (prng.chance(10)) epoch += static_cast<int32_t>(prng.between(1, 3));
    EXPECT_TRUE((*leader)->append(some_batch(prng, sequences), client(epoch)));
    if (prng.chance(15)) {
      const auto type = prng.chance(50) ? record::ControlType::kAbort : record::ControlType::kCommit;
      EXPECT_TRUE((*leader)->append(make_marker(type, ProducerId(0), ProducerEpoch(0)), coordinator(epoch)));
    }
    if (prng.chance(30)) co_await catch_up(**leader, **copy, prng);
  }
  EXPECT_TRUE(co_await (*leader)->written((*leader)->end_offset(), Deadline::never()));
  co_await catch_up(**leader, **copy, prng);
  expect_same(**leader, **copy);
  const Bytes theirs = co_await everything(**leader);
  const Bytes ours = co_await everything(**copy);
  EXPECT_TRUE(equal(theirs, ours));
  const auto aborted_there = co_await (*leader)->aborted_transactions(Offset(0), (*leader)->end_offset());
  const auto aborted_here = co_await (*copy)->aborted_transactions(Offset(0), (*copy)->end_offset());
  EXPECT_EQ(aborted_there->size(), aborted_here->size());
  EXPECT_TRUE(co_await (*copy)->close());
  copy->reset();
  copy = co_await open_copy(kit, {.clean = false});
  EXPECT_TRUE(copy);
  if (copy) expect_same(**leader, **copy);
}
// Property: a replica has the leader's bytes, epochs, producers and transactions, however the batches were grouped, and also
// after recovery. Fails if an offset or epoch is overwritten, or producer state is lost, so that the producer cannot continue
// after a failover.
TEST(LogReplicate, matches_the_leaders_log) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    SimWorld world(seed);
    runtime::SimNode& node = world.add_node("broker");
    runtime::Environment environment = node.environment();
    world.run(node, a_copy(environment, seed));
  }
}

SharedBytes placed(int64_t offset, int32_t epoch, int records = 1) {
  SharedBytes batch = make_batch({.records = records});
  record::set_base_offset(batch.mutable_view(), Offset(offset));
  record::set_leader_epoch(batch.mutable_view(), LeaderEpoch(epoch));
  return batch;
}
SharedBytes both(const SharedBytes& first, const SharedBytes& second) {
  Bytes all(first.view().begin(), first.view().end());
  all.insert(all.end(), second.view().begin(), second.view().end());
  return SharedBytes::copy_of(all);
}

Task<void> not_from_a_leader(runtime::Environment& env) {
  LogKit kit(env);
  auto log = co_await kit.open({});
  EXPECT_EQ((*log)->append_replicated(both(placed(0, 3, 2), placed(7, 4)), LeaderEpoch(4)).value_or(kNoOffset), Offset(8));
  const SharedBytes good = placed(8, 4);
  SharedBytes damaged = placed(9, 4);
  damaged.mutable_view().back() ^= std::byte{1};
  const SharedBytes cut = placed(9, 4).slice(0, 40);
  for (const SharedBytes& second : {damaged, cut, placed(8, 4), placed(9, 5)}) {
    const Result<Offset> rejected = (*log)->append_replicated(both(good, second), LeaderEpoch(4));
    EXPECT_FALSE(rejected);
    if (!rejected) EXPECT_EQ(rejected.error().code(), ErrorCode::kCorruptMessage);
    EXPECT_EQ((*log)->end_offset(), Offset(8));
  }
  EXPECT_TRUE(co_await (*log)->written(Offset(8), Deadline::never()));
  const auto read = co_await (*log)->read(Offset(3), Offset(8), 1 << 20, true);
  EXPECT_EQ(spans(*read), (std::vector<std::pair<int64_t, int64_t>>{{7, 7}}));
  EXPECT_TRUE(co_await (*log)->close());
}
// Property: a response with one invalid batch appends nothing. Fails if the batches before it remain, or corrupt data reaches the
// disk.
TEST(LogReplicate, rejects_invalid_batches) {
  SimWorld world(2);
  runtime::SimNode& node = world.add_node("broker");
  runtime::Environment environment = node.environment();
  world.run(node, not_from_a_leader(environment));
}

Task<void> a_large_gap(runtime::Environment& env) {
  LogKit kit(env);
  constexpr int64_t kFar = int64_t{1} << 33;
  {
    auto log = co_await kit.open({});
    EXPECT_TRUE((*log)->append_replicated(placed(kFar, 0), LeaderEpoch(0)));
    EXPECT_TRUE((*log)->append_replicated(placed(2 * kFar, 0), LeaderEpoch(0)));
    EXPECT_TRUE(co_await (*log)->close());
  }
  for (const bool clean : {true, false}) {
    auto log = co_await kit.open({}, {.clean = clean, .recovery_point = Offset(clean ? 2 * kFar + 1 : 0)});
    EXPECT_TRUE(log) << log.error().describe();
    if (!log) co_return;
    EXPECT_EQ((*log)->end_offset(), Offset(2 * kFar + 1));
    const auto read = co_await (*log)->read(Offset(5), (*log)->end_offset(), 1 << 20, true);
    EXPECT_TRUE(read) << read.error().describe();
    if (read) EXPECT_EQ(spans(*read)[0].first, kFar);
    EXPECT_TRUE(co_await (*log)->close());
  }
}
// Property: compaction gaps of any size are replicated, also at the start of a log. Fails if an offset does not fit in its
// segment.
TEST(LogReplicate, keeps_gaps_of_any_size) {
  SimWorld world(3);
  runtime::SimNode& node = world.add_node("broker");
  runtime::Environment environment = node.environment();
  world.run(node, a_large_gap(environment));
}

Task<Bytes> bytes_of(const LogRange& range) {
  Bytes bytes(range.file.size);
  auto* const file = dynamic_cast<runtime::File*>(range.file.source.get());
  EXPECT_EQ((co_await file->read_at(range.file.position, bytes)).value_or(0), bytes.size());
  co_return bytes;
}

Task<void> cut_while_lent(runtime::Environment& env) {
  LogKit kit(env, 1);
  kit.range_bytes_min = 1;
  auto log = co_await kit.open({.segment_bytes = 3000, .index_interval_bytes = 200}, {.clean = false});
  for (int i = 0; i < 60; ++i) EXPECT_TRUE((*log)->append(make_batch({.value_bytes = 100}), client(1)));
  EXPECT_TRUE(co_await (*log)->written(Offset(60), Deadline::never()));
  std::vector<std::pair<LogRange, Bytes>> lent;
  for (int64_t from = 0; from < 60; from += 3) {
    auto range = co_await (*log)->find_range(Offset(from), Offset(60), 5000);
    if (!range) continue;
    Bytes bytes = co_await bytes_of(*range);
    lent.emplace_back(std::move(*range), std::move(bytes));
  }
  EXPECT_GT(lent.size(), 10u);
  // A demoted leader truncates its log and appends its successor's records.
  for (const int64_t end : {50, 33, 7}) {
    EXPECT_TRUE(co_await (*log)->truncate_to(Offset(end)));
    for (int i = 0; i < 40; ++i) EXPECT_TRUE((*log)->append(make_batch({.value_bytes = 100, .fill = 'n'}), client(2)));
    EXPECT_TRUE(co_await (*log)->written((*log)->end_offset(), Deadline::never()));
    for (const auto& [range, bytes] : lent) {
      const Bytes now = co_await bytes_of(range);
      EXPECT_TRUE(equal(now, bytes)) << range.file.position;
    }
  }
  const auto before = co_await (*log)->read(Offset(0), (*log)->end_offset(), 1 << 20, true);
  const Offset end = (*log)->end_offset();
  EXPECT_TRUE(co_await (*log)->close());
  log->reset();
  log = co_await kit.open({}, {.clean = false});
  EXPECT_EQ((*log)->end_offset(), end);
  const auto after = co_await (*log)->read(Offset(0), end, 1 << 20, true);
  EXPECT_TRUE(before && after && equal(joined(*before), joined(*after)));
}
// Property: a file range keeps its bytes until it is released, even if the log is truncated below it and rewritten. Fails if the
// file is truncated in place, so that a slow reader gets records of two leaders in one batch.
TEST(LogReplicate, truncation_preserves_lent_ranges) {
  SimWorld world(5);
  runtime::SimNode& node = world.add_node("broker");
  runtime::Environment environment = node.environment();
  world.run(node, cut_while_lent(environment));
}

struct Reading {
  runtime::Executor& executor;
  Log& log;
  bool over = false;
  int reads = 0;
};

// Checks that each read returns whole batches of one version of the log.
Task<void> read_on(Reading* reading, uint64_t seed) {
  Prng prng(seed);
  while (!reading->over) {
    EXPECT_TRUE(co_await runtime::sleep_until(reading->executor, reading->executor.now() + 10us));
    const auto from = Offset(prng.between(0, 59));
    const auto read = co_await reading->log.read(from, reading->log.end_offset(), 1 + prng.below(3000), true);
    if (!read) {
      EXPECT_EQ(read.error().code(), ErrorCode::kOffsetOutOfRange) << read.error().describe();
      continue;
    }
    const Bytes all = joined(*read);
    record::Batches batches(all);
    for (;;) {
      const auto batch = batches.next();
      EXPECT_TRUE(batch) << batch.error().describe();
      if (!batch || !*batch) break;
      EXPECT_TRUE((*batch)->crc_matches());
      ++reading->reads;
    }
  }
}

Task<void> cut_while_read(runtime::Environment& env, uint64_t seed) {
  Prng prng(seed);
  LogKit kit(env, 1);
  auto log = co_await kit.open({.segment_bytes = 3000, .index_interval_bytes = 200}, {.clean = false});
  Reading reading{env.executor, **log};
  runtime::TaskGroup readers(env.executor);
  for (uint64_t i = 0; i < 3; ++i) readers.spawn(&read_on, &reading, seed + i);
  for (int32_t epoch = 1; epoch < 30; ++epoch) {
    while ((*log)->end_offset() < Offset(60)) {
      EXPECT_TRUE((*log)->append(make_batch({.value_bytes = 1 + prng.below(200)}), client(epoch)));
    }
    EXPECT_TRUE(co_await (*log)->written((*log)->end_offset(), Deadline::never()));
    EXPECT_TRUE(co_await (*log)->truncate_to(Offset(prng.between(0, 59))));
  }
  reading.over = true;
  EXPECT_TRUE(co_await readers.join());
  EXPECT_GT(reading.reads, 100);
  EXPECT_TRUE(co_await (*log)->close());
}
// Property: a read during a truncation and rewrite returns batches of either the old or the new log, or OFFSET_OUT_OF_RANGE.
// Fails if a read continues in a file that changed after it began.
TEST(LogReplicate, reads_during_truncation) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    SimWorld world(seed);
    runtime::SimNode& node = world.add_node("broker");
    runtime::Environment environment = node.environment();
    world.run(node, cut_while_read(environment, seed));
  }
}

}  // namespace
}  // namespace weir::storage
