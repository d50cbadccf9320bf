// Random appends, compactions and power failures on a log, checked by a consumer that replays all of it.
#include "weir/base/rounds_test.h"
#include "weir/storage/clean/clean_kit_test.h"
#include "weir/storage/segment_files.h"

namespace weir::storage {
namespace {

using namespace testing;
using runtime::SimWorld;

constexpr uint64_t kSeeds = 40;
constexpr int kLives = 5;
constexpr int kKeys = 8;
constexpr LogOptions kSmall{.segment_bytes = 900, .index_interval_bytes = 150, .file_delete_delay_ms = 20};

struct Plants {
  bool marker_before_data = false;
  bool aborted_key_wins = false;
  bool swap_before_sync = false;
};

struct Writer {
  ProducerId id;
  bool is_transactional = false;
  ProducerEpoch epoch{0};
  int32_t sequence = 0;
  bool is_open = false;
};

struct CompactedLog {
  Plants plants;
  std::vector<Writer> writers = {{ProducerId(1), true}, {ProducerId(2), true}, {ProducerId(3), false}, {ProducerId(4), true}};
  bool is_settled = false;  // writing has ended, and the state below must persist
  Replayed before;
  Offset end{0};
  Offset last_stable{0};
  std::vector<ProducerInfo> producers;
  std::optional<Offset> recovery_point;  // of an unfinished start
  std::string violation;
  int passes = 0;
  int64_t records_gone = 0;

  void complain(std::string what) {
    if (violation.empty()) violation = std::move(what);
  }
};

KeyedBatch random_batch(Writer* writer, Prng& prng, TimestampMs now) {
  KeyedBatch batch{.timestamp = now, .compression = static_cast<codec::Compression>(prng.chance(70) ? 0 : prng.below(5))};
  const uint64_t count = prng.between(1, 4);
  for (uint64_t i = 0; i < count; ++i) {
    KeyedRecord record{fmt::format("k{}", prng.below(kKeys)), fmt::format("{:06}", prng.below(1'000'000))};
    if (prng.chance(30)) record.value.reset();
    batch.records.push_back(std::move(record));
  }
  if (writer == nullptr) return batch;
  batch.producer_id = writer->id;
  batch.producer_epoch = writer->epoch;
  batch.base_sequence = writer->sequence;
  batch.is_transactional = writer->is_transactional;
  writer->sequence += static_cast<int32_t>(count);
  writer->is_open = writer->is_transactional;
  return batch;
}

void end_transaction(Log& log, Writer& writer, Prng& prng, CompactedLog& model) {
  const auto type = prng.chance(50) ? record::ControlType::kAbort : record::ControlType::kCommit;
  // Transaction version 2 starts a new epoch with each marker.
  if (prng.chance(50)) {
    writer.epoch = ProducerEpoch(static_cast<int16_t>(writer.epoch.value() + 1));
    writer.sequence = 0;
  }
  const auto appended = log.append(make_marker(type, writer.id, writer.epoch), coordinator());
  if (!appended) model.complain("marker: " + appended.error().describe());
  writer.is_open = false;
}

Task<void> write_some(runtime::Environment& env, Log& log, Prng& prng, CompactedLog& model) {
  model.is_settled = false;
  const uint64_t steps = prng.between(1, 60);
  for (uint64_t i = 0; i < steps; ++i) {
    Writer& writer = model.writers[prng.below(model.writers.size())];
    if (writer.is_open && prng.chance(40)) {
      end_transaction(log, writer, prng, model);
      continue;
    }
    const KeyedBatch batch = random_batch(prng.chance(70) ? &writer : nullptr, prng, env.clock.wall_ms());
    const auto appended = log.append(make_keyed(batch), client());
    if (!appended) model.complain("append: " + appended.error().describe());
  }
  for (Writer& writer : model.writers) {
    if (writer.is_open && prng.chance(80)) end_transaction(log, writer, prng, model);
  }
  const Result<void> flushed = co_await log.flush();
  if (!flushed) model.complain("flush: " + flushed.error().describe());
  log.note_high_watermark(log.end_offset());
  model.before = co_await replay(log, log.start_offset());
  model.end = log.end_offset();
  model.last_stable = log.last_stable_offset(model.end);
  model.producers = log.producers();
  if (!model.before.violation.empty()) model.complain("before: " + model.before.violation);
  model.is_settled = true;
}

// Checks that each record of `now` is in `before`, and that the last record of each key remains unless it is a tombstone.
std::string compare_records(const std::vector<Consumed>& before, const std::vector<Consumed>& now) {
  std::map<int64_t, const Consumed*> known;
  std::map<std::string, const Consumed*> last;
  for (const Consumed& one : before) known[one.offset] = last[one.key] = &one;
  std::set<int64_t> there;
  for (const Consumed& one : now) {
    const auto found = known.find(one.offset);
    if (found == known.end()) return fmt::format("the record at {} was aborted, or never written", one.offset);
    if (*found->second != one) return fmt::format("the record at {} has changed", one.offset);
    there.insert(one.offset);
  }
  for (const auto& [key, one] : last) {
    if (one->value && !there.contains(one->offset)) return fmt::format("the last record of {}, at {}, is gone", key, one->offset);
  }
  return {};
}

Task<void> compare_log(Log& log, CompactedLog& model, std::string_view when) {
  const Replayed now = co_await replay(log, log.start_offset());
  const auto complain = [&](const std::string& what) {
    if (!what.empty()) model.complain(fmt::format("{}: {}", when, what));
  };
  complain(now.violation);
  complain(compare_records(model.before.committed, now.committed));
  if (now.table() != model.before.table()) complain("the latest values of the keys have changed");
  const auto is_known = [&](const Consumed& one) {
    return std::ranges::find(model.before.uncommitted, one) != model.before.uncommitted.end();
  };
  if (!std::ranges::all_of(now.uncommitted, is_known)) complain("a record was never written");
  if (log.end_offset() != model.end) complain(fmt::format("it ends at {}, not {}", log.end_offset(), model.end));
  if (log.last_stable_offset(model.end) != model.last_stable) {
    complain(fmt::format("the last stable offset is {}, not {}", log.last_stable_offset(model.end), model.last_stable));
  }
  for (const ProducerInfo& producer : model.producers) {
    const std::vector<ProducerInfo> all = log.producers();
    const auto same = std::ranges::find(all, producer.producer_id, &ProducerInfo::producer_id);
    if (same == all.end() || same->producer_epoch != producer.producer_epoch || same->last_sequence != producer.last_sequence) {
      complain(fmt::format("the state of producer {} has changed", producer.producer_id));
    }
  }
}

Task<void> read_beside(runtime::Environment* env, Log* log, CompactedLog* model, const bool* is_cancelled) {
  while (!*is_cancelled && model->violation.empty()) {
    co_await compare_log(*log, *model, "while it is compacted");
    EXPECT_TRUE(co_await runtime::sleep_until(env->executor, env->executor.now() + 100us));
  }
}

Task<void> clean_some(runtime::Environment& env, Log& log, Prng& prng, CompactedLog& model) {
  PassOptions options{.rules = {.delete_retention_ms = prng.chance(60) ? 0 : 1'000'000},
                      .buffer_bytes = static_cast<size_t>(prng.between(100, 3000))};
  options.planted_marker_before_data = model.plants.marker_before_data;
  options.planted_aborted_key_wins = model.plants.aborted_key_wins;
  options.planted_swap_before_sync = model.plants.swap_before_sync;
  if (prng.chance(40)) options.key_bytes_max = KeyTable::kSlotBytes * 4;  // room for three keys
  bool is_cancelled = false;
  runtime::TaskGroup readers(env.executor);
  readers.spawn(&read_beside, &env, &log, &model, &is_cancelled);
  const uint64_t passes = prng.between(1, 4);
  for (uint64_t i = 0; i < passes && model.violation.empty(); ++i) {
    const auto pass = co_await clean_once(env, log, options);
    if (!pass->result) model.complain("pass: " + pass->result.error().describe());
    ++model.passes;
    model.records_gone += pass->counts.records.records - pass->counts.records.retained;
  }
  is_cancelled = true;
  EXPECT_TRUE(co_await readers.join());
  if (model.violation.empty()) co_await compare_log(log, model, "compacted");
}

Task<void> drop_snapshots(runtime::Environment& env) {
  const auto files = co_await env.disk.list(std::string(kLogPath));
  for (size_t i = 0; files && i < files->size(); ++i) {
    if (!(*files)[i].name.ends_with(kSnapshotSuffix)) continue;
    EXPECT_TRUE(co_await env.disk.remove(fmt::format("{}/{}", kLogPath, (*files)[i].name)));
  }
}

Task<void> live_and_compact(runtime::Environment* env, CompactedLog* model, uint64_t seed) {
  Prng prng(seed);
  LogKit kit(*env, prng.chance(50) ? 1 : 1 << 20);
  // An interrupted start is repeated from the same recovery point.
  const Offset synced = model->is_settled && prng.chance(50) ? model->end : Offset(0);
  model->recovery_point = model->recovery_point.value_or(synced);
  if (prng.chance(25)) co_await drop_snapshots(*env);
  const auto log = co_await kit.open(kSmall, {.recovery_point = *model->recovery_point, .high_watermark = model->end});
  model->recovery_point.reset();
  if (!log) {
    model->complain("open: " + log.error().describe());
    co_return;
  }
  if (model->is_settled) {
    (*log)->note_high_watermark((*log)->end_offset());
    co_await compare_log(**log, *model, "after a start");
  } else {
    // The producers do not know which of their batches survived, so new producers take over.
    for (Writer& writer : model->writers) writer = {ProducerId(writer.id.value() + 10), writer.is_transactional};
  }
  for (int i = 0; i < 4 && model->violation.empty(); ++i) {
    co_await write_some(*env, **log, prng, *model);
    if (model->violation.empty()) co_await clean_some(*env, **log, prng, *model);
  }
  const Result<void> closed = co_await (*log)->close();
  if (!closed) model->complain("close: " + closed.error().describe());
}

CompactedLog live_through(uint64_t seed, Plants plants) {
  SimWorld world(seed);
  runtime::SimNode& node = world.add_node("broker");
  runtime::Environment environment = node.environment();
  Prng prng = world.stream("test", "lives");
  node.disk().options().writeback_percent = static_cast<unsigned>(prng.below(40));
  CompactedLog model{.plants = plants};
  for (int life = 0; life < kLives && model.violation.empty(); ++life) {
    node.spawn(&live_and_compact, &environment, &model, seed * 100 + static_cast<uint64_t>(life));
    const Duration length = prng.chance(20) ? Duration(600s) : Duration(prng.between(1'000'000, 900'000'000));
    world.run_until_true([&] { return node.tasks() == 0; }, length);
    world.crash(node, runtime::LoseUnsynced::kBySeed);
    world.restart(node);
  }
  return model;
}

// Property: after any compactions and power failures, a consumer finds the last record of each key unchanged and no record that
// was not written. Transaction outcomes and producer state are preserved. Fails if a step of the swap is not durable before the
// next, a reader misses that its segment was replaced, or the filter uses keys beyond the scanned section.
TEST(CleanModel, a_compacted_log_reads_as_before) {
  int passes = 0;
  int64_t gone = 0;
  for (uint64_t seed = 0; seed < rounds(kSeeds); ++seed) {
    const CompactedLog model = live_through(seed, {});
    ASSERT_EQ(model.violation, "") << "seed " << seed;
    passes += model.passes;
    gone += model.records_gone;
  }
  EXPECT_GT(passes, runs_all_rounds() ? 500 : 0);
  EXPECT_GT(gone, runs_all_rounds() ? 5000 : 0);
}

// Property: the model finds each planted bug within a few runs.
TEST(CleanModel, planted_bugs_are_found) {
  const auto seeds_until_found = [](Plants plants) {
    uint64_t seed = 0;
    while (seed < 100 && live_through(seed, plants).violation.empty()) ++seed;
    return seed;
  };
  EXPECT_LT(seeds_until_found({.marker_before_data = true}), 100u);
  EXPECT_LT(seeds_until_found({.aborted_key_wins = true}), 100u);
  EXPECT_LT(seeds_until_found({.swap_before_sync = true}), 100u);
}

}  // namespace
}  // namespace weir::storage
