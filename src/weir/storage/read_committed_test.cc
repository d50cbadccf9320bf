// Compares read_committed results with a reference that replays the whole log.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "weir/base/rounds_test.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::storage {
namespace {

using namespace testing;
using record::ControlType;

constexpr int kTransactional = 3;  // the number of transactional producers
constexpr int kStepsPerLog = 150;

struct Sent {
  Offset first;
  Offset last;
  ProducerId producer = kNoProducerId;  // kNoProducerId outside transactions
  std::optional<ControlType> marker;
};

// Returns all records of the log, in order.
Task<std::vector<Sent>> replay(Log& log) {
  std::vector<Sent> all;
  Offset at = log.start_offset();
  while (at < log.written_end()) {
    const auto read = co_await log.read(at, log.written_end(), 1 << 20, true);
    EXPECT_TRUE(read && read->next_offset > at);
    if (!read || read->next_offset <= at) break;
    const Bytes bytes = joined(*read);
    record::Batches batches(bytes);
    while (const auto batch = *batches.next()) {
      const record::BatchView& view = *batch->v2();
      Sent sent{view.base_offset(), view.last_offset(), view.is_transactional() ? view.producer_id() : kNoProducerId,
                std::nullopt};
      if (view.is_control()) sent.marker = (*record::parse_marker(view))->type;
      all.push_back(sent);
    }
    at = read->next_offset;
  }
  co_return all;
}

// Computes the visible records: those decided by markers below `high_watermark`, up to the first undecided one.
struct Truth {
  Offset stable_end;
  std::vector<Offset> committed;
};
Truth truth_of(const std::vector<Sent>& all, Offset high_watermark) {
  std::map<ProducerId, std::vector<Offset>> open;
  std::set<Offset> visible;
  for (const Sent& sent : all) {
    if (sent.first >= high_watermark) break;
    if (sent.producer == kNoProducerId) {
      visible.insert(sent.first);
    } else if (!sent.marker) {
      open[sent.producer].push_back(sent.first);
    } else if (sent.last < high_watermark) {
      if (*sent.marker == ControlType::kCommit) visible.insert(open[sent.producer].begin(), open[sent.producer].end());
      open.erase(sent.producer);
    }
  }
  Truth truth{high_watermark, {}};
  for (const auto& [producer, batches] : open) truth.stable_end = std::min(truth.stable_end, batches.front());
  std::ranges::copy_if(visible, std::back_inserter(truth.committed), [&](Offset first) { return first < truth.stable_end; });
  return truth;
}

// Reads as Kafka's consumer does, filtering by the aborted transactions in the response.
std::vector<Offset> as_consumers_read(const std::vector<Sent>& all, Offset from, Offset below,
                                      std::vector<AbortedTransaction> aborted) {
  std::ranges::sort(aborted, {}, &AbortedTransaction::first_offset);
  std::set<ProducerId> aborting;
  std::vector<Offset> read;
  size_t next = 0;
  for (const Sent& sent : all) {
    if (sent.last < from || sent.first >= below) continue;
    for (; next < aborted.size() && aborted[next].first_offset <= sent.last; ++next) aborting.insert(aborted[next].producer_id);
    if (sent.marker) {
      if (*sent.marker == ControlType::kAbort) aborting.erase(sent.producer);
    } else if (!aborting.contains(sent.producer)) {
      read.push_back(sent.first);
    }
  }
  return read;
}

struct TxnWriter {
  int16_t epoch = 0;
  int32_t sequence = 0;
  bool is_open = false;
};

void write_something(Log& log, Prng& prng, std::array<TxnWriter, kTransactional>& writers) {
  const size_t writer_index = prng.below(kTransactional + 1);
  const int records = static_cast<int>(prng.between(1, 4));
  if (writer_index == kTransactional) {
    EXPECT_TRUE(log.append(make_batch({.records = records, .value_bytes = prng.below(200)}), client()));
    return;
  }
  TxnWriter& writer = writers[writer_index];
  const ProducerId id(static_cast<int64_t>(writer_index));
  if (writer.is_open && prng.chance(40)) {
    const bool is_version_2 = prng.chance(50);
    if (is_version_2) writer = {.epoch = static_cast<int16_t>(writer.epoch + 1)};
    AppendInfo info = coordinator();
    info.transaction_version = is_version_2 ? 2 : 1;
    EXPECT_TRUE(log.append(
        make_marker(prng.chance(50) ? ControlType::kAbort : ControlType::kCommit, id, ProducerEpoch(writer.epoch)), info));
    writer.is_open = false;
    return;
  }
  const SharedBytes batch = make_batch({.records = records,
                                        .value_bytes = prng.below(200),
                                        .producer_id = id,
                                        .producer_epoch = ProducerEpoch(writer.epoch),
                                        .base_sequence = writer.sequence,
                                        .is_transactional = true});
  EXPECT_TRUE(log.append(batch, client()));
  writer.sequence += records;
  writer.is_open = true;
}

Task<void> compare_readers(Log& log, Prng& prng, Offset& high_watermark) {
  EXPECT_TRUE(co_await log.written(log.end_offset(), Deadline::never()));
  const std::vector<Sent> all = co_await replay(log);
  if (all.empty()) co_return;
  // The last stable offset never decreases and is at a batch boundary.
  high_watermark = std::max(high_watermark, all[prng.below(all.size())].last.next());
  const Truth truth = truth_of(all, high_watermark);
  EXPECT_EQ(log.last_stable_offset(high_watermark), truth.stable_end);
  const Offset from = all[prng.below(all.size())].first;
  if (from >= truth.stable_end) co_return;
  const auto aborted = co_await log.aborted_transactions(from, truth.stable_end);
  EXPECT_TRUE(aborted);
  std::vector<Offset> expected;
  std::ranges::copy_if(truth.committed, std::back_inserter(expected), [&](Offset first) { return first >= from; });
  EXPECT_EQ(as_consumers_read(all, from, truth.stable_end, *aborted), expected)
      << fmt::format("from {} to {}", from, truth.stable_end);
}

Task<void> live_with_transactions(runtime::Environment& env, uint64_t seed) {
  Prng prng(seed);
  LogKit kit(env);
  auto log = co_await kit.open({.segment_bytes = 2000});
  EXPECT_TRUE(log);
  std::array<TxnWriter, kTransactional> writers;
  Offset high_watermark(0);
  for (int i = 0; i < kStepsPerLog && log; ++i) {
    write_something(**log, prng, writers);
    if (prng.chance(20)) co_await compare_readers(**log, prng, high_watermark);
    if (!prng.chance(4)) continue;
    EXPECT_TRUE(co_await (*log)->close());
    high_watermark = (*log)->end_offset();
    log->reset();
    log = co_await kit.open({.segment_bytes = 2000}, {.clean = prng.chance(50)});
    EXPECT_TRUE(log);
  }
}

// Property: a read_committed consumer gets each committed record once, no aborted record, and no record after an undecided one.
// This holds across segments, restarts and recoveries, from any start offset. Fails if the last stable offset or a transaction
// index entry is off by one.
TEST(ReadCommitted, matches_a_full_replay) {
  for (uint64_t seed = 1; seed <= rounds(40); ++seed) {
    SCOPED_TRACE(seed);
    runtime::SimWorld world(seed);
    runtime::SimNode& node = world.add_node("broker");
    runtime::Environment environment = node.environment();
    world.run(node, live_with_transactions(environment, seed));
    if (HasFailure()) break;
  }
}

}  // namespace
}  // namespace weir::storage
