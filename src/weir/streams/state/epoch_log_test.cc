#include "weir/streams/state/epoch_log.h"

#include <gtest/gtest.h>

#include <map>

#include "weir/base/prng.h"
#include "weir/runtime/sim/world.h"
#include "weir/streams/state/spill.h"

namespace weir::streams {
namespace {

using runtime::Environment;
using runtime::LoseUnsynced;
using runtime::SimNode;
using runtime::SimWorld;

constexpr const char* kDir = "/state";
constexpr size_t kImageBytes = 64;  // a new file every few epochs

using Rows = std::map<std::string, std::string>;

Rows rows_of(const Table& table) {
  Rows rows;
  table.scan_all([&](std::string_view key, std::string_view row) { return rows.emplace(key, row).second; });
  return rows;
}

LogCatalog test_catalog(const std::string& plan = "count") {
  return {0, {{"events", "shop"}}, {{"views", plan, {"groups", "sorted"}}}};
}

// Two tables and their log. The tables are spilled after some epochs, also during recovery.
struct LoggedTables {
  explicit LoggedTables(Environment environment) : env(environment), log(env, kDir, kImageBytes) {}

  Task<Result<Recovered>> open(LogCatalog catalog = test_catalog()) {
    co_return co_await log.open(std::move(catalog), {&groups, &sorted}, [this] {
      spill_sometimes();
      return false;
    });
  }
  void spill_sometimes() {
    if (++spill_chances % 7 == 0) spill_to_memory(std::vector{&groups, &sorted});
  }
  // Changes up to `changes_max` of `keys` keys.
  void change_rows(Prng& prng, uint64_t keys, uint64_t changes_max) {
    for (uint64_t left = 1 + prng.below(changes_max); left > 0; --left) {
      Table& table = prng.chance(50) ? groups : sorted;
      const std::string key = "key" + std::to_string(prng.below(keys));
      if (prng.chance(25)) {
        table.erase(key);
      } else {
        const uint64_t length = prng.below(40);
        table.put(key, std::string(length, static_cast<char>('a' + prng.below(26))));
      }
    }
  }
  // Also prepares the record.
  void change(Prng& prng, uint64_t epoch, uint64_t keys, uint64_t changes_max) {
    change_rows(prng, keys, changes_max);
    EpochHeader head{.epoch = epoch, .now = static_cast<TimestampUs>(epoch) * 10, .watermark = 5, .positions = {}, .stopped = {}};
    head.positions.push_back({{0, Uuid{1, 2}, PartitionIndex(0), Offset(static_cast<int64_t>(epoch)), LeaderEpoch(3)}, 77});
    log.prepare(std::move(head));
    spill_sometimes();
  }

  Environment env;
  EpochLog log;
  size_t spill_chances = 0;
  Table groups{"groups", Table::Order::kHashed};
  Table sorted{"sorted", Table::Order::kSorted};
};

struct History {
  std::vector<std::pair<Rows, Rows>> epochs{{}};  // by epoch; the tables are empty at epoch 0

  void note(const LoggedTables& logged) { epochs.emplace_back(rows_of(logged.groups), rows_of(logged.sorted)); }
};

// Writes epochs up to `last`, and syncs occasionally. Every fifth one has parts.
Task<Result<void>> write_epochs(Environment env, History* history, uint64_t seed, uint64_t last, uint64_t* durable) {
  LoggedTables logged(env);
  WEIR_CO_TRY(const Recovered recovered, co_await logged.open());
  Prng prng(seed);
  history->epochs.resize(recovered.epoch + 1);
  for (uint64_t epoch = recovered.epoch + 1; epoch <= last; ++epoch) {
    for (int part = 0; epoch % 5 == 0 && part < 3; ++part) {
      logged.change_rows(prng, 100, 10);
      logged.log.prepare_part(std::vector{part == 1 ? &logged.sorted : &logged.groups});
      WEIR_CO_CHECK(co_await logged.log.write());
    }
    logged.change(prng, epoch, 100, 50);
    history->note(logged);
    WEIR_CO_CHECK(co_await logged.log.write());
    if (prng.chance(20)) WEIR_CO_CHECK(co_await logged.log.sync());
    *durable = logged.log.durable_epoch();
  }
  co_return Result<void>();
}

// Recovers the log, and fails the test if the tables differ from the history of the recovered epoch.
Task<Result<Recovered>> read_back(Environment env, const History* history) {
  LoggedTables logged(env);
  WEIR_CO_TRY(Recovered recovered, co_await logged.open());
  EXPECT_LT(recovered.epoch, history->epochs.size());
  if (recovered.epoch >= history->epochs.size()) co_return recovered;
  EXPECT_EQ(rows_of(logged.groups), history->epochs[recovered.epoch].first) << "epoch " << recovered.epoch;
  EXPECT_EQ(rows_of(logged.sorted), history->epochs[recovered.epoch].second) << "epoch " << recovered.epoch;
  EXPECT_EQ(logged.groups.changes() + logged.sorted.changes(), 0U) << "recovered rows are marked as changed";
  EXPECT_EQ(recovered.positions.size(), recovered.epoch == 0 ? 0U : 1U);
  if (recovered.epoch > 0) EXPECT_EQ(recovered.positions[0].position.next.value(), static_cast<int64_t>(recovered.epoch));
  co_return recovered;
}

runtime::SimOptions quiet() {
  runtime::SimOptions options;
  options.log_level = LogLevel::kError;
  return options;
}

std::vector<std::string> files_in(SimWorld& world, SimNode& node) {
  std::vector<std::string> names;
  const auto entries = world.run(node, node.disk().list(kDir));
  for (const runtime::DirEntry& entry : *entries) {
    if (entry.name.ends_with(".epochs")) names.push_back(std::string(kDir) + "/" + entry.name);
  }
  return names;
}

Task<Result<void>> put_byte(Environment env, std::string path, uint64_t position, char byte) {
  WEIR_CO_TRY(const auto file, co_await env.disk.open(path, runtime::OpenMode::kReadWrite));
  const ByteView parts[] = {as_bytes({&byte, 1})};
  co_return co_await file->write_at(position, parts);
}

// Property: a log that ends anywhere inside its last record or its parts recovers to the previous epoch. Fails if a partial
// record is accepted, or makes recovery fail.
TEST(EpochLog, a_torn_tail_is_truncated_at_any_byte) {
  SimWorld world(1, quiet());
  SimNode& node = world.add_node("job");
  History history;
  uint64_t durable = 0;
  ASSERT_TRUE(world.run(node, write_epochs(node.environment(), &history, 1, 4, &durable)));
  const std::string path = files_in(world, node).at(0);
  const uint64_t before = world.run(node, node.disk().stat(path))->size;
  ASSERT_TRUE(world.run(node, write_epochs(node.environment(), &history, 2, 5, &durable)));
  const Bytes whole = *world.run(node, runtime::read_file(node.disk(), path, 1 << 20));
  ASSERT_GT(whole.size(), before);
  for (uint64_t size = before; size <= whole.size(); ++size) {
    ASSERT_TRUE(world.run(node, runtime::write_file_atomically(
                                    node.disk(), path, Bytes(whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(size)))));
    const auto recovered = world.run(node, read_back(node.environment(), &history));
    ASSERT_TRUE(recovered) << recovered.error().describe();
    ASSERT_EQ(recovered->epoch, size == whole.size() ? 5U : 4U) << "cut at " << size;
  }
}

// Property: after a power failure at any moment, the tables are those of one complete epoch that is not older than the last sync,
// and the log continues from there. Fails if a sync covers less than it reports, a file is deleted too early, or images miss a
// row.
TEST(EpochLog, power_cuts_leave_whole_epochs) {
  uint64_t files_begun = 0;
  for (uint64_t seed = 1; seed <= 15; ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    SimWorld world(seed, quiet());
    SimNode& node = world.add_node("job");
    Prng prng(seed);
    History history;
    for (int life = 0; life < 5; ++life) {
      uint64_t durable = 0;
      world.at(Duration(prng.between(100, 15'000)) * 1'000, [&] { world.crash(node); });
      const auto ended = world.try_run(node, write_epochs(node.environment(), &history, prng.next(), 1'000'000, &durable));
      ASSERT_FALSE(ended.has_value()) << ended->error().describe();
      world.restart(node);
      const auto recovered = world.run(node, read_back(node.environment(), &history));
      ASSERT_TRUE(recovered) << recovered.error().describe();
      EXPECT_GE(recovered->epoch, durable);
      if (!recovered->files.empty()) files_begun = std::max(files_begun, recovered->files.back());
    }
  }
  EXPECT_GT(files_begun, 3U) << "no cycle ended: the test is too short";
}

// Property: a durable record that cannot be read makes recovery fail. Fails if corruption is mistaken for a torn tail, which
// would discard the later records.
TEST(EpochLog, corruption_is_not_treated_as_a_torn_tail) {
  SimWorld world(1, quiet());
  SimNode& node = world.add_node("job");
  History history;
  uint64_t durable = 0;
  ASSERT_TRUE(world.run(node, write_epochs(node.environment(), &history, 1, 40, &durable)));
  ASSERT_GT(durable, 10U);
  ASSERT_TRUE(world.run(node, put_byte(node.environment(), files_in(world, node).at(0), 300, '!')));
  for (int attempt = 0; attempt < 2; ++attempt) {
    const auto recovered = world.run(node, read_back(node.environment(), &history));
    ASSERT_FALSE(recovered);
    EXPECT_EQ(recovered.error().code(), ErrorCode::kMalformedFile);
    EXPECT_NE(recovered.error().message().find("is corrupt at byte"), std::string::npos) << recovered.error().message();
  }
}

// Property: state that belongs to a different plan is rejected. Fails if only the names are compared.
TEST(EpochLog, state_of_another_plan_is_rejected) {
  SimWorld world(1, quiet());
  SimNode& node = world.add_node("job");
  History history;
  uint64_t durable = 0;
  ASSERT_TRUE(world.run(node, write_epochs(node.environment(), &history, 1, 3, &durable)));
  LoggedTables other(node.environment());
  const auto opened = world.run(node, other.open(test_catalog("sum")));
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().message(), "/state: the stored state of \"views\" belongs to a different plan");
}

// Property: a write that fails on a full disk can be retried. Fails if a torn record stays in the file, or the changes are lost.
TEST(EpochLog, a_write_can_be_retried_after_a_full_disk) {
  runtime::SimOptions options = quiet();
  options.disk.capacity_bytes = 100'000;
  SimWorld world(1, options);
  SimNode& node = world.add_node("job");
  History history;
  int rejected = 0;
  {
    LoggedTables logged(node.environment());
    ASSERT_TRUE(world.run(node, logged.open()));
    Prng prng(1);
    for (uint64_t epoch = 1; epoch < 100; ++epoch) {
      logged.change(prng, epoch, 300, 200);
      history.note(logged);
      Result<void> written = world.run(node, logged.log.write());
      if (written) continue;
      ++rejected;
      EXPECT_EQ(written.error().code(), ErrorCode::kNoSpace);
      EXPECT_FALSE(world.run(node, logged.log.write()));
      node.disk().options().capacity_bytes += 100'000;
      ASSERT_TRUE(world.run(node, logged.log.write()));
    }
  }
  EXPECT_GT(rejected, 2);
  const auto recovered = world.run(node, read_back(node.environment(), &history));
  ASSERT_TRUE(recovered) << recovered.error().describe();
  EXPECT_EQ(recovered->epoch, 99U);
}

// Property: with many groups and few changes per epoch, write amplification is below 3, and old files are deleted. Fails if
// images are written at a fixed rate per epoch.
TEST(EpochLog, writes_little_more_than_what_changed) {
  constexpr int64_t kGroups = 30'000;
  constexpr uint64_t kChanges = 300;
  SimWorld world(1, quiet());
  SimNode& node = world.add_node("job");
  LoggedTables logged(node.environment());
  ASSERT_TRUE(world.run(node, logged.open()));
  const std::string row(16, 'r');
  const auto put = [&](int64_t group) {
    const std::string_view key(reinterpret_cast<const char*>(&group), sizeof group);
    logged.groups.put(key, row);
    return key.size() + row.size();
  };
  for (int64_t group = 0; group < kGroups; ++group) put(group);
  uint64_t epoch = 0;
  const auto store = [&] {
    logged.log.prepare({.epoch = ++epoch, .positions = {}, .stopped = {}});
    ASSERT_TRUE(world.run(node, logged.log.write()));
    if (epoch % 20 == 0) ASSERT_TRUE(world.run(node, logged.log.sync()));
  };
  store();
  const uint64_t before = logged.log.written_bytes();
  Prng prng(1);
  uint64_t changed = 0;
  // Three times the state: several cycles end.
  while (changed < 3 * kGroups * 24) {
    for (uint64_t i = 0; i < kChanges; ++i) changed += put(prng.between(0, kGroups - 1));
    store();
  }
  EXPECT_LT(static_cast<double>(logged.log.written_bytes() - before) / static_cast<double>(changed), 3.0);
  EXPECT_LE(files_in(world, node).size(), 3U);
  EXPECT_NE(files_in(world, node).at(0), std::string(kDir) + "/" + epoch_file_name(1)) << "the first file was not deleted";
}

// Property: rows that are only inserted are written once, and erasing them lets the log drop its old files. Fails if images are
// written although nothing is obsolete, or if only the size of a deletion counts, which would keep the erased rows on disk.
TEST(EpochLog, writes_images_only_for_obsolete_rows) {
  constexpr size_t kEpochs = 20;
  constexpr size_t kRows = 100;
  SimWorld world(1, quiet());
  SimNode& node = world.add_node("job");
  LoggedTables logged(node.environment());
  ASSERT_TRUE(world.run(node, logged.open()));
  const std::string row(1000, 'r');
  for (uint64_t epoch = 1; epoch <= 2 * kEpochs; ++epoch) {
    for (size_t i = 0; i < kRows; ++i) {
      const std::string key = fmt::format("{} {}", epoch % kEpochs, i);
      epoch <= kEpochs ? logged.groups.put(key, row) : static_cast<void>(logged.groups.erase(key));
    }
    logged.log.prepare({.epoch = epoch, .positions = {}, .stopped = {}});
    ASSERT_TRUE(world.run(node, logged.log.write()));
    ASSERT_TRUE(world.run(node, logged.log.sync()));
    if (epoch == kEpochs) EXPECT_LT(logged.log.written_bytes(), kEpochs * kRows * row.size() * 21 / 20);
  }
  EXPECT_NE(files_in(world, node).at(0), std::string(kDir) + "/" + epoch_file_name(1));
}

}  // namespace
}  // namespace weir::streams
