// The journal of a log directory, through LogManager, on a disk that loses what was not fsynced.
#include "weir/storage/journal.h"

#include <gtest/gtest.h>

#include "weir/base/rounds_test.h"
#include "weir/storage/log_manager.h"
#include "weir/storage/meta_properties.h"
#include "weir/storage/testing/faulty_disk.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::storage {
namespace {

using runtime::LoseUnsynced;

constexpr size_t kJournaledLogs = 6;
constexpr ptrdiff_t kFlagsPosition = 22;  // in the header
const std::string kJournalPath = "/d/weir-journal";
const std::string kFirstJournaledSegment = "/d/t-0/00000000000000000000.log";

// One node with kJournaledLogs logs, and the bytes that each must have.
class JournalTest : public ::testing::Test {
 protected:
  struct Expected {
    Bytes appended;           // what the log may contain
    size_t acknowledged = 0;  // the prefix that it must contain
  };

  void SetUp() override { reset(1); }
  void TearDown() override { world_.reset(); }

  void reset(uint64_t seed) {
    world_.reset();
    world_ = std::make_unique<runtime::SimWorld>(seed, runtime::SimOptions{.log_level = LogLevel::kError});
    node_ = &world_->add_node("broker");
    disk_ = std::make_unique<testing::FaultyDisk>(node_->disk());
    const runtime::Environment real = node_->environment();
    env_.emplace(runtime::Environment{real.executor, real.clock, real.random, real.network, *disk_, real.offload, real.log});
    expected_.assign(kJournaledLogs, {});
    ASSERT_TRUE(run(disk_->create_directories("/d")));
    ASSERT_TRUE(run(write_meta_properties(*disk_, "/d", {1, "c", BrokerId(1), Uuid{3, 4}})));
  }
  template <typename T>
  T run(Task<T> task) {
    return world_->run(*node_, std::move(task));
  }

  // The manager lives in a task, so that a crash destroys it.
  static Task<void> serve(JournalTest* self) {
    auto manager = co_await LogManager::open(*self->env_, self->options_);
    if (!manager) self->failure_ = manager.error().describe();
    if (!manager) co_return;
    EXPECT_TRUE(co_await (*manager)->load());
    self->manager_ = manager->get();
    for (size_t i = 0; i < kJournaledLogs; ++i) co_await self->create(i);
    runtime::TaskGroup users(self->env_->executor);
    self->users_ = &users;
    self->is_serving_ = true;
    (void)co_await runtime::sleep_until(self->env_->executor, kFarFuture);
  }
  Task<void> create(size_t index) {
    EXPECT_TRUE(co_await manager_->create_log("t", PartitionIndex(static_cast<int32_t>(index)), Uuid{5, 6}, options_.defaults));
  }
  bool start() {
    is_serving_ = false;
    node_->spawn(&serve, this);
    return world_->run_until_true([this] { return is_serving_; }, 60s);
  }
  void restart(LoseUnsynced mode) {
    world_->power_cycle(*node_, mode);
    ASSERT_TRUE(start()) << failure_;
  }
  Log& log(size_t index) { return *manager_->find("t", PartitionIndex(static_cast<int32_t>(index))); }

  Task<void> append_durably(size_t index, size_t value_bytes) {
    const SharedBytes batch = testing::make_batch({.value_bytes = value_bytes, .fill = ++fill_});
    const Result<AppendResult> appended = log(index).append(batch, testing::client());
    EXPECT_TRUE(appended) << appended.error().describe();
    if (!appended) co_return;
    Expected& expected = expected_[index];
    expected.appended.insert(expected.appended.end(), batch.view().begin(), batch.view().end());
    const size_t size = expected.appended.size();
    if (co_await log(index).durable(appended->last_offset.next(), Deadline::never()))
      expected.acknowledged = std::max(expected.acknowledged, size);
  }
  void append_to_all(int rounds) {
    for (int round = 0; round < rounds; ++round) {
      const size_t idle = node_->tasks();
      for (size_t i = 0; i < kJournaledLogs; ++i)
        node_->spawn([](JournalTest* self, size_t i) { return self->append_durably(i, 100); }, this, i);
      ASSERT_TRUE(world_->run_until_true([&] { return node_->tasks() == idle; }, 10s));
    }
  }
  // Whether every log has what was acknowledged, and nothing else but what was appended.
  bool is_intact() {
    bool is_intact = true;
    for (size_t i = 0; i < kJournaledLogs; ++i) {
      Bytes found;
      for (Offset at{0}; at < log(i).end_offset();) {
        const ReadResult read = run(log(i).read(at, log(i).end_offset(), 1 << 20, true)).value();
        std::ranges::copy(testing::joined(read), std::back_inserter(found));
        at = read.next_offset;
      }
      Expected& expected = expected_[i];
      is_intact = is_intact && found.size() >= expected.acknowledged && found.size() <= expected.appended.size() &&
                  equal(found, ByteView(expected.appended).first(found.size()));
      expected = {found, found.size()};
    }
    return is_intact;
  }
  bool has_journal() { return run(disk_->stat(kJournalPath)).has_value(); }
  bool has_lost_records() { return manager_->directories().front().has_lost_records; }
  std::string metrics() {
    std::string text;
    run(add_journal_metrics(text, *disk_, *manager_));
    return text;
  }
  uint64_t log_syncs() { return manager_->services().directory.flushes().syncs_begun(); }

  // Small and large writes, several in flight, truncations and deletions, until the node crashes.
  static Task<void> churn(JournalTest* self, size_t index, uint64_t seed) {
    Prng prng(seed);
    runtime::Executor& executor = self->env_->executor;
    runtime::TaskGroup appends(executor);
    Expected& expected = self->expected_[index];
    for (;;) {
      const size_t kept = expected.appended.size();
      const Offset end = self->log(index).end_offset();
      for (int64_t i = prng.between(1, 6); i > 0; --i) {
        const size_t bytes = prng.chance(3) ? Journal::kWriteBytesMax : prng.below(900);
        appends.spawn([](JournalTest* test, size_t at, size_t size) { return test->append_durably(at, size); }, self, index,
                      bytes);
        (void)co_await runtime::sleep_until(executor, executor.now() + Duration(prng.below(1'500'000)));
      }
      (void)co_await appends.join();
      if (prng.chance(2)) {
        expected.acknowledged = kept;
        EXPECT_TRUE(co_await self->log(index).truncate_to(end));
        expected.appended.resize(kept);
      } else if (prng.chance(1)) {
        expected.acknowledged = 0;
        EXPECT_TRUE(co_await self->manager_->delete_log("t", PartitionIndex(static_cast<int32_t>(index))));
        expected.appended.clear();
        co_await self->create(index);
      }
    }
  }

  LogManagerOptions options_{.dirs = {"/d"}, .cluster_id = "c", .node_id = BrokerId(1), .defaults = {.flush_on_ack = true}};
  std::unique_ptr<testing::FaultyDisk> disk_;
  std::optional<runtime::Environment> env_;
  std::vector<Expected> expected_;
  std::unique_ptr<runtime::SimWorld> world_;
  runtime::SimNode* node_ = nullptr;
  LogManager* manager_ = nullptr;
  runtime::TaskGroup* users_ = nullptr;  // a crash destroys its tasks before the manager
  bool is_serving_ = false;
  std::string failure_;
  uint8_t fill_ = 0;
};

// Property: small writes are acknowledged without an fsync of their logs, and survive a power failure.
TEST_F(JournalTest, makes_writes_durable_without_syncing_the_logs) {
  ASSERT_TRUE(start());
  append_to_all(2);
  world_->run_for(1s);
  const uint64_t syncs = log_syncs();
  append_to_all(20);
  EXPECT_EQ(log_syncs(), syncs);
  restart(LoseUnsynced::kAll);
  EXPECT_TRUE(is_intact());
  EXPECT_EQ(log(0).end_offset(), Offset(22));
}

// Property: the other tests depend on the replay. Without the file, the same power failure loses records.
TEST_F(JournalTest, records_are_lost_without_it) {
  ASSERT_TRUE(start());
  append_to_all(20);
  ASSERT_TRUE(run(disk_->remove(kJournalPath)));
  ASSERT_TRUE(run(disk_->sync_directory("/d")));
  restart(LoseUnsynced::kAll);
  EXPECT_FALSE(is_intact());
  EXPECT_TRUE(has_lost_records());
  EXPECT_TRUE(metrics().contains("weir_journal_corrupt{dir=\"/d\"} 1\n"));
}

// Property: a loss is reported at every start until a registered broker has shut down cleanly. Fails if a second crash, before
// the controller has heard of the first, hides it.
TEST_F(JournalTest, a_loss_is_remembered) {
  ASSERT_TRUE(start());
  append_to_all(20);
  ASSERT_TRUE(run(disk_->remove(kJournalPath)));
  restart(LoseUnsynced::kNothing);
  restart(LoseUnsynced::kAll);
  EXPECT_TRUE(has_lost_records());
  EXPECT_TRUE(run(manager_->close(BrokerEpoch(1))));
  restart(LoseUnsynced::kAll);
  EXPECT_FALSE(has_lost_records());
}

// Property: a replay that must shorten the journal to get space loses nothing, whenever the power fails during it.
TEST_F(JournalTest, is_replayed_in_steps_on_a_full_disk) {
  int shortened = 0;
  for (uint64_t seed = 0; seed < 30; ++seed) {
    reset(seed);
    ASSERT_TRUE(start());
    append_to_all(20);
    world_->power_cycle(*node_, LoseUnsynced::kAll);
    const uint64_t size = run(disk_->stat(kJournalPath)).value().size;
    disk_->usable_bytes = 60'000;
    node_->spawn(&serve, this);
    world_->run_for(Duration(static_cast<int64_t>(seed) * 3'000'000));
    world_->power_cycle(*node_, LoseUnsynced::kBySeed);
    const Result<runtime::DirEntry> left = run(disk_->stat(kJournalPath));
    if (left && left->size < size) ++shortened;
    ASSERT_TRUE(start()) << failure_;
    ASSERT_TRUE(is_intact()) << seed;
  }
  EXPECT_GT(shortened, 0);
}

// Property: a replay after a crash of the process fsyncs the segments before it removes the journal. Fails if it skips those that
// lack nothing: their records were only in the page cache.
TEST_F(JournalTest, survives_a_power_failure_after_a_crash) {
  options_.recovery_point_checkpoint_ms = 100;
  ASSERT_TRUE(start());
  append_to_all(20);
  world_->run_for(1s);
  restart(LoseUnsynced::kNothing);
  EXPECT_FALSE(has_journal());
  restart(LoseUnsynced::kAll);
  EXPECT_TRUE(is_intact());
}

// Property: after a clean shutdown there is no journal, and after a checkpoint the segments do not need it.
TEST_F(JournalTest, is_not_needed_after_a_checkpoint_or_a_shutdown) {
  ASSERT_TRUE(start());
  append_to_all(20);
  world_->run_for(Journal::kCheckpointInterval + 1s);
  EXPECT_TRUE(parse_journal(run(runtime::read_file(*disk_, kJournalPath, kJournalBytesMax)).value()).value().entries.empty());
  restart(LoseUnsynced::kAll);
  EXPECT_TRUE(is_intact());
  append_to_all(20);
  EXPECT_TRUE(has_journal());
  EXPECT_TRUE(run(manager_->close(BrokerEpoch(1))));
  EXPECT_FALSE(has_journal());
  restart(LoseUnsynced::kAll);
  EXPECT_TRUE(is_intact());
}

// Property: truncated and deleted records do not return. Fails if either leaves the log's entries in the journal.
TEST_F(JournalTest, does_not_restore_removed_records) {
  ASSERT_TRUE(start());
  append_to_all(20);
  ASSERT_TRUE(run(log(0).truncate_to(Offset(5))));
  restart(LoseUnsynced::kAll);
  EXPECT_EQ(log(0).end_offset(), Offset(5));
  EXPECT_EQ(log(1).end_offset(), Offset(20));

  ASSERT_TRUE(run(manager_->delete_log("t", PartitionIndex(1))));
  run(create(1));
  append_to_all(10);
  ASSERT_TRUE(run(manager_->delete_log("t", PartitionIndex(1))));
  run(create(1));
  append_to_all(2);
  restart(LoseUnsynced::kAll);
  EXPECT_EQ(log(1).end_offset(), Offset(2));
}

// Property: records that a program without the journal has appended after a power failure are kept. Fails if the replay
// overwrites them.
TEST_F(JournalTest, does_not_overwrite_the_records_of_another_program) {
  ASSERT_TRUE(start());
  append_to_all(20);
  world_->power_cycle(*node_, LoseUnsynced::kAll);
  const Bytes journal = run(runtime::read_file(*disk_, kJournalPath, kJournalBytesMax)).value();
  ASSERT_TRUE(run(disk_->remove(kJournalPath)));
  options_.journal_bytes = 0;
  ASSERT_TRUE(start());
  EXPECT_FALSE(is_intact());
  run(append_durably(0, 3000));
  const Bytes segment = run(runtime::read_file(*disk_, kFirstJournaledSegment, 1 << 20)).value();
  ASSERT_TRUE(run(runtime::write_file_atomically(*disk_, kJournalPath, journal)));
  restart(LoseUnsynced::kAll);
  EXPECT_TRUE(equal(run(runtime::read_file(*disk_, kFirstJournaledSegment, 1 << 20)).value(), segment));
  EXPECT_EQ(log(1).end_offset(), Offset(20));
}

// Property: a journal that is damaged in its header or before its last entry is kept and reported, and the node starts. Fails if
// the only copy of acknowledged records is removed in silence.
TEST_F(JournalTest, a_corrupt_file_is_kept) {
  constexpr size_t kFirst = kJournalHeaderBytes;
  const std::pair<std::string_view, void (*)(Bytes&)> damages[] = {
      {"a bit of the header", [](Bytes& file) { file[12] ^= std::byte{1}; }},
      {"a zeroed header", [](Bytes& file) { std::fill_n(file.begin(), kFirst, std::byte{0}); }},
      {"a bit of a record", [](Bytes& file) { file[kFirst + 100] ^= std::byte{1}; }},
      {"a bit of a length", [](Bytes& file) { file[kFirst + 3] ^= std::byte{1}; }},
      {"a zeroed sector", [](Bytes& file) { std::fill_n(file.begin() + kFirst + 1024, 512, std::byte{0}); }},
      {"an empty file", [](Bytes& file) { file.clear(); }},
      {"only zeros", [](Bytes& file) { std::ranges::fill(file, std::byte{0}); }},
      {"truncation in the header", [](Bytes& file) { file.resize(100); }},
      {"truncation before an entry", [](Bytes& file) { file.resize(kFirst); }},
      {"truncation in an entry", [](Bytes& file) { file.resize(kFirst + 1000); }},
  };
  for (const auto& [name, damage] : damages) {
    SCOPED_TRACE(name);
    reset(3);
    ASSERT_TRUE(start());
    append_to_all(20);
    Bytes journal = run(runtime::read_file(*disk_, kJournalPath, kJournalBytesMax)).value();
    damage(journal);
    ASSERT_TRUE(run(runtime::write_file_atomically(*disk_, kJournalPath, journal)));
    restart(LoseUnsynced::kAll);
    EXPECT_FALSE(has_journal());
    EXPECT_TRUE(has_lost_records());
    EXPECT_TRUE(equal(run(runtime::read_file(*disk_, kJournalPath + ".corrupt", kJournalBytesMax)).value_or(Bytes()), journal));
    EXPECT_TRUE(metrics().contains("weir_journal_corrupt{dir=\"/d\"} 1\n"));
    ASSERT_TRUE(run(disk_->remove(kJournalPath + ".corrupt")));
    EXPECT_TRUE(metrics().contains("weir_journal_corrupt{dir=\"/d\"} 0\n"));
  }
}

// Property: what earlier generations leave after the last entry is not taken for damage, wherever that entry ends.
TEST_F(JournalTest, an_intact_file_is_not_reported) {
  options_.journal_bytes = 16 << 10;
  ASSERT_TRUE(start());
  Prng prng(4);
  for (int i = 0; i < 400; ++i) {
    const uint64_t log = prng.below(kJournaledLogs);
    run(append_durably(log, prng.below(900)));
    const Result<Bytes> file = run(runtime::read_file(*disk_, kJournalPath, kJournalBytesMax));
    if (!file) continue;
    const JournalContents contents = parse_journal(*file).value();
    ASSERT_FALSE(contents.has_gap || contents.is_truncated) << i;
  }
  EXPECT_GT(manager_->directories()[0].journal.checkpoints, 5U);
}

TEST_F(JournalTest, counts_writes_and_commits) {
  ASSERT_TRUE(start());
  append_to_all(5);  // the first writes of a segment or leader epoch are not journaled
  const JournalCounts before = manager_->directories()[0].journal;
  append_to_all(10);
  const JournalCounts after = manager_->directories()[0].journal;
  EXPECT_EQ(after.writes - before.writes, 10 * kJournaledLogs);
  EXPECT_GE(after.commits - before.commits, 10U);
  EXPECT_LE(after.commits - before.commits, 20U);
  const std::string text = metrics();
  EXPECT_TRUE(text.contains(fmt::format("weir_journal_writes_total{{dir=\"/d\"}} {}\n", after.writes))) << text;
  EXPECT_TRUE(text.contains(fmt::format("weir_journal_commits_total{{dir=\"/d\"}} {}\n", after.commits))) << text;
}

// Property: if the journal cannot be created, the logs fsync their own files, and it is used later. Fails if an acknowledgment
// waits for ever, or the directory goes offline.
TEST_F(JournalTest, falls_back_without_space_or_descriptors) {
  for (const ErrorCode code : {ErrorCode::kNoSpace, ErrorCode::kUnavailable}) {
    reset(2);
    ASSERT_TRUE(start());
    disk_->fault = {testing::DiskOperation::kOpen, kJournalFile, code};
    append_to_all(20);
    EXPECT_EQ(disk_->times, 1);
    disk_->fault.reset();
    world_->run_for(10s);
    append_to_all(5);
    EXPECT_TRUE(has_journal());
    restart(LoseUnsynced::kAll);
    EXPECT_EQ(log(0).end_offset(), Offset(25));
  }
}

// Property: a failed fsync of the journal acknowledges nothing and takes the directory offline.
TEST_F(JournalTest, a_failed_sync_takes_the_directory_offline) {
  ASSERT_TRUE(start());
  append_to_all(5);
  world_->run_for(1s);
  node_->disk().options().sync_error_ppm = 1'000'000;
  append_to_all(1);
  EXPECT_EQ(log(0).durable_end(), Offset(5));
  EXPECT_TRUE(manager_->directories().front().failure.has_value());
  node_->disk().options().sync_error_ppm = 0;
  restart(LoseUnsynced::kAll);
  EXPECT_TRUE(is_intact());
}

// Property: nothing acknowledged is lost, no loss is reported, and nothing removed returns, with rolls, checkpoints, truncations
// and deletions, whenever the node crashes, also during a replay, and whatever the disk loses.
TEST_F(JournalTest, survives_crashes_at_any_time) {
  options_.defaults.segment_bytes = 150'000;
  options_.recovery_point_checkpoint_ms = 30;
  for (uint64_t seed = 0; seed < rounds(40); ++seed) {
    reset(seed);
    Prng prng(seed);
    options_.journal_bytes = prng.between(8'000, 300'000);
    node_->disk().options().writeback_percent = static_cast<unsigned>(prng.below(40));
    ASSERT_TRUE(start());
    for (int life = 0; life < 5; ++life) {
      for (size_t i = 0; i < kJournaledLogs; ++i) users_->spawn(&churn, this, i, prng.next());
      world_->run_for(Duration(prng.between(1'000'000, 200'000'000)));
      world_->power_cycle(*node_, prng.chance(25) ? LoseUnsynced::kNothing : LoseUnsynced::kBySeed);
      node_->spawn(&serve, this);
      world_->run_for(Duration(prng.below(8'000'000)));
      restart(LoseUnsynced::kBySeed);
      ASSERT_TRUE(is_intact()) << "seed " << seed << ", life " << life;
      ASSERT_FALSE(has_lost_records()) << "seed " << seed << ", life " << life;
    }
  }
}

// Property: a file that is cut or has a bit flipped at any byte yields a prefix of its entries or an error, and the damage is
// recognized unless a bit of the last entry is flipped. Entries of an earlier generation are ignored.
TEST(JournalFile, yields_only_intact_entries) {
  Bytes file = journal_header(7);
  const ByteView parts[] = {as_bytes("first"), as_bytes("second")};
  std::fill(file.begin() + kFlagsPosition, file.end(), std::byte{0});  // as release 0.3.0 writes it, without commit records
  for (int64_t i = 0; i < 3; ++i) append_journal_entry(file, 7, {"t-0", Offset(9), 11 * i}, parts);
  const size_t entry_bytes = (file.size() - kJournalHeaderBytes) / 3;
  append_journal_entry(file, 6, {"t-0", Offset(9), 33}, parts);
  const std::vector<JournalEntry> entries = parse_journal(file).value().entries;
  EXPECT_FALSE(parse_journal(file).value().has_gap);
  ASSERT_EQ(entries.size(), 3U);
  EXPECT_EQ(entries[2].at.log, "t-0");
  EXPECT_EQ(entries[2].at.base_offset, Offset(9));
  EXPECT_EQ(entries[2].at.position, 22);
  EXPECT_EQ(as_text(entries[2].batches), "firstsecond");
  for (size_t at = 0; at < 3 * entry_bytes; ++at) {
    Bytes damaged = file;
    damaged[kJournalHeaderBytes + at] ^= std::byte{4};
    EXPECT_EQ(parse_journal(damaged).value().entries.size(), at / entry_bytes);
    EXPECT_EQ(parse_journal(damaged).value().has_gap, at < 2 * entry_bytes) << at;
    const JournalContents truncated = parse_journal(ByteView(file).first(kJournalHeaderBytes + at)).value();
    EXPECT_EQ(truncated.entries.size(), at / entry_bytes);
    EXPECT_TRUE(truncated.is_truncated) << at;
  }
  file[12] ^= std::byte{4};
  EXPECT_EQ(parse_journal(file).error().code(), ErrorCode::kCorruptMessage);
}

// Property: damage is reported unless it is confined to the last commit, which a power failure can tear.
TEST(JournalFile, distinguishes_damage_from_a_torn_commit) {
  Bytes file = journal_header(7);
  const ByteView parts[] = {as_bytes("batch")};
  size_t last_commit = 0;
  for (int commit = 0; commit < 3; ++commit) {
    last_commit = file.size();
    for (int i = 0; i < 3; ++i) append_journal_entry(file, 7, {"t-0", Offset(9), i}, parts);
    append_commit_record(file, 7, last_commit);
  }
  const size_t end = file.size();
  file.resize(end + kJournalSlackBytes);
  EXPECT_EQ(parse_journal(file).value().entries.size(), 9U);
  for (size_t at = kJournalHeaderBytes; at < end; ++at) {
    Bytes damaged = file;
    damaged[at] ^= std::byte{4};
    const JournalContents contents = parse_journal(damaged).value();
    EXPECT_EQ(contents.has_gap || contents.is_truncated, at < last_commit) << at;
  }
}

}  // namespace
}  // namespace weir::storage
