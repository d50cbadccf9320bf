// Compaction together with other operations on a log, and on a node with several logs.
#include "weir/storage/clean/cleaner.h"
#include "weir/storage/checkpoint_file.h"
#include "weir/storage/clean/clean_kit_test.h"
#include "weir/storage/meta_properties.h"

namespace weir::storage {
namespace {

using namespace testing;
using runtime::SimWorld;

constexpr LogOptions kSmallFiles{.segment_bytes = 1000, .index_interval_bytes = 200};
constexpr int kWritten = 200;

void write_keys(Log& log, int keys) {
  for (int i = 0; i < kWritten; ++i) {
    EXPECT_TRUE(log.append(make_keyed({.records = {{fmt::format("k{}", i % keys), fmt::format("{}", i)}}}), client()));
  }
}

Task<std::unique_ptr<Log>> written_log(LogKit& kit, int keys) {
  auto log = co_await kit.open(kSmallFiles);
  EXPECT_TRUE(log);
  write_keys(**log, keys);
  EXPECT_TRUE(co_await (*log)->flush());
  (*log)->note_high_watermark((*log)->end_offset());
  co_return std::move(*log);
}

template <typename Body>
void with_node(Body body) {
  SimWorld world(1);
  runtime::SimNode& node = world.add_node("broker");
  runtime::Environment environment = node.environment();
  world.run(node, body(environment));
}

Task<void> truncated_meanwhile(runtime::Environment& env) {
  LogKit kit(env);
  const std::unique_ptr<Log> log = co_await written_log(kit, 5);
  const auto slow = std::make_shared<Throttle>();
  slow->set_rate(1000);  // so that the pass takes a while
  const auto pass = std::make_shared<CleaningPass>(PassOptions{.buffer_bytes = 500}, slow);
  EXPECT_TRUE(CleanableLog(*log).begin(pass));
  EXPECT_TRUE(co_await runtime::sleep_until(env.executor, env.executor.now() + 3s));
  EXPECT_FALSE(pass->finished.is_set());
  EXPECT_TRUE(co_await log->truncate_to(Offset(150)));
  EXPECT_TRUE(co_await pass->finished.wait(env.executor));
  EXPECT_TRUE(!pass->result && pass->result.error().code() == ErrorCode::kCancelled);
  log->note_high_watermark(log->end_offset());
  const Replayed left = co_await replay(*log, Offset(0));
  EXPECT_EQ(left.committed.size(), 150u);
  EXPECT_EQ(left.violation, "");
  EXPECT_TRUE(co_await log->close());
}
// Property: a truncation cancels the pass, and no segment is replaced. Fails if records that were superseded only by truncated
// records are removed.
TEST(Cleaning, a_truncation_ends_the_pass) { with_node(truncated_meanwhile); }

Task<void> lent_meanwhile(runtime::Environment& env) {
  LogKit kit(env, 1);
  kit.range_bytes_min = 1;
  const std::unique_ptr<Log> log = co_await written_log(kit, 5);
  const std::optional<LogRange> range = co_await log->find_range(Offset(3), log->end_offset(), 600);
  EXPECT_TRUE(range);
  if (!range) co_return;
  auto* const file = dynamic_cast<runtime::File*>(range->file.source.get());
  Bytes before(range->file.size);
  EXPECT_TRUE(co_await file->read_at(range->file.position, before));
  const auto pass = co_await clean_once(env, *log, {});
  EXPECT_TRUE(pass->result && pass->counts.bytes_after * 5 < pass->counts.bytes_before);
  EXPECT_TRUE(co_await runtime::sleep_until(env.executor, env.executor.now() + 2min));  // past file.delete.delay.ms
  Bytes after(range->file.size);
  EXPECT_EQ((co_await file->read_at(range->file.position, after)).value_or(0), after.size());
  EXPECT_TRUE(equal(before, after));
  EXPECT_TRUE(co_await log->close());
}
// Property: a file range given to a slow consumer keeps its bytes. Fails if the old file is overwritten or truncated.
TEST(Cleaning, lent_ranges_keep_the_old_file) { with_node(lent_meanwhile); }

Task<void> all_replaced(runtime::Environment& env) {
  LogKit kit(env);
  const std::unique_ptr<Log> log = co_await written_log(kit, 5);
  EXPECT_TRUE((co_await clean_once(env, *log, {}))->result);
  write_keys(*log, 5);
  EXPECT_TRUE(co_await log->flush());
  log->note_high_watermark(log->end_offset());
  EXPECT_TRUE((co_await clean_once(env, *log, {}))->result);
  const Result<ReadResult> first = co_await log->read(Offset(0), log->end_offset(), 1 << 20, true);
  EXPECT_TRUE(first);
  Replayed seen;
  if (first) consume(*first, {}, Offset(0), seen);
  EXPECT_GE(seen.committed.size(), 5u);
  for (const auto& segment : CleanableLog(*log).sealed()) {
    const Result<TimestampOffset> largest = co_await segment->load_largest_timestamp();
    const auto is_there = [&](const Consumed& one) { return largest && one.timestamp == largest->timestamp; };
    EXPECT_TRUE(std::ranges::any_of(seen.committed, is_there));
  }
  EXPECT_TRUE(co_await log->close());
}
// Property: the first fetch from a compacted log returns records, and no time index entry refers to a removed record. Fails if
// fully cleaned segments remain with only an empty batch, so that a consumer that stops at an empty poll sees an empty topic.
TEST(Cleaning, the_first_fetch_returns_records) { with_node(all_replaced); }

class AllCompacted final : public CleanerConfig {
 public:
  CleanerOptions options() const override { return {.pause = 1s}; }
  std::optional<CleaningRules> rules_of(std::string_view topic) const override {
    return topic == "kept" ? std::nullopt : std::optional(CleaningRules{});
  }
  bool are_replicas_in_sync(const TopicPartition& /*partition*/) const override { return true; }
};

Task<void> run_cleaner(Cleaner* cleaner, runtime::StopToken stop) { co_await cleaner->run(stop); }

Task<std::unique_ptr<LogManager>> open_logs(runtime::Environment& env) {
  auto manager = co_await LogManager::open(env, {.dirs = {"/data"}, .cluster_id = "c1", .node_id = BrokerId(1)});
  EXPECT_TRUE(manager && co_await (*manager)->load());
  co_return std::move(*manager);
}

Task<void> several_logs(runtime::Environment& env) {
  EXPECT_TRUE(co_await env.disk.create_directories("/data"));
  EXPECT_TRUE(co_await write_meta_properties(env.disk, "/data", {1, "c1", BrokerId(1), Uuid{1, 2}}));
  std::unique_ptr<LogManager> logs = co_await open_logs(env);
  for (const char* topic : {"bad", "shifted", "good", "kept"}) {
    const auto log = co_await logs->create_log(topic, PartitionIndex(0), Uuid{5, 6}, kSmallFiles);
    EXPECT_TRUE(log);
    write_keys(**log, 5);
    EXPECT_TRUE(co_await (*log)->flush());
    (*log)->note_high_watermark((*log)->end_offset());
  }
  const auto file = co_await env.disk.open("/data/bad-0/00000000000000000000.log", runtime::OpenMode::kReadWrite);
  const Bytes damage(1, std::byte{0x55});
  const ByteView part(damage);
  EXPECT_TRUE(co_await (*file)->write_at(record::kHeaderBytes + 3, {&part, 1}));
  // The CRC does not cover the base offset.
  const auto shifted = co_await env.disk.open("/data/shifted-0/00000000000000000000.log", runtime::OpenMode::kReadWrite);
  EXPECT_TRUE(co_await (*shifted)->write_at(3, {&part, 1}));

  const AllCompacted config;
  Cleaner cleaner(env, *logs, config);
  runtime::StopSource stop;
  runtime::TaskGroup tasks(env.executor);
  tasks.spawn(&run_cleaner, &cleaner, stop.token());
  EXPECT_TRUE(co_await runtime::sleep_until(env.executor, env.executor.now() + 5s));
  EXPECT_EQ(cleaner.stats().passes, 1u);
  EXPECT_EQ(cleaner.failures().size(), 2u);
  EXPECT_TRUE(cleaner.failures().contains({"bad", PartitionIndex(0)}));
  EXPECT_TRUE(cleaner.failures().contains({"shifted", PartitionIndex(0)}));
  EXPECT_GT(cleaner.dirty_bytes({"bad", PartitionIndex(0)}), 0);
  Log* good = logs->find("good", PartitionIndex(0));
  EXPECT_LT(good->size_bytes() * 4, logs->find("kept", PartitionIndex(0))->size_bytes());
  const Offset cleaned = CleanableLog::cleaned_end(*good);
  EXPECT_GT(cleaned, Offset(kWritten / 2));
  // A log that is deleted before or during its compaction does not block the cleaner.
  EXPECT_TRUE(co_await logs->delete_log("bad", PartitionIndex(0)));
  stop.request_stop();
  EXPECT_TRUE(co_await tasks.join());
  EXPECT_TRUE(co_await logs->close(BrokerEpoch(1)));

  const auto rows = co_await read_checkpoint(env.disk, "/data/cleaner-offset-checkpoint");
  EXPECT_TRUE(rows && *rows == (Checkpoint{{{"good", PartitionIndex(0)}, cleaned}}));
  logs = co_await open_logs(env);
  EXPECT_EQ(CleanableLog(*logs->find("good", PartitionIndex(0))).dirty(), cleaned);
  EXPECT_TRUE(co_await logs->close(BrokerEpoch(2)));
}
// Property: an unreadable log is marked as failed and does not block other logs. The cleaner checkpoint survives a restart, and
// topics that are not compacted are skipped.
TEST(Cleaning, a_corrupt_log_does_not_block_others) { with_node(several_logs); }

}  // namespace
}  // namespace weir::storage
