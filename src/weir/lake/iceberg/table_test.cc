// The commit protocol on a simulated disk. tests/connectors/test_lake.py reads the files with other programs.
#include "weir/lake/iceberg/table.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "weir/runtime/sim/world.h"

namespace weir::lake {
namespace {

constexpr TableLimits kSmallTableLimits{.buffered_bytes = 1, .file_bytes = 1, .snapshots = 3};

TableLayout one_column_layout() { return {{{{"n", {.kind = columnar::TypeKind::kBigint}}}}, std::nullopt}; }

// Starts a commit with one row in one file.
Task<Result<void>> begin_one_row(Table* table) {
  const TableLayout layout = one_column_layout();
  WEIR_CO_CHECK(table->begin(layout, Operation::kChange));
  columnar::BatchBuilder rows(std::make_shared<const columnar::Schema>(layout.schema));
  rows.column(0).add<int64_t>(table->stored_rows());
  rows.end_row();
  co_return co_await table->append(rows.finish());
}

// Commits single rows until the table has `rows`. `acknowledged` follows the commits that have succeeded.
Task<Result<void>> fill_table(runtime::Environment env, int64_t rows, int64_t* acknowledged) {
  Table table(env, make_file_catalog(s3::make_directory_store(env, "/t")), kSmallTableLimits);
  WEIR_CO_CHECK(co_await table.load());
  if (table.metadata() != nullptr) WEIR_CO_CHECK(co_await table.repair());
  const int64_t found = table.stored_rows();
  EXPECT_GE(found, *acknowledged);
  for (*acknowledged = found; *acknowledged < rows; ++*acknowledged) {
    WEIR_CO_CHECK(co_await begin_one_row(&table));
    WEIR_CO_CHECK(co_await table.commit(Properties(), Properties()));
  }
  co_return Result<void>();
}

struct SimulatedLake {
  explicit SimulatedLake(uint64_t seed) : world(seed) {}

  Result<void> fill(int64_t rows) { return world.run(node, fill_table(node.environment(), rows, &acknowledged)); }
  std::vector<std::string> names(const char* directory) { return world.run(node, store->list(directory, "")).value(); }
  std::string read(const std::string& key) { return world.run(node, store->get(key)).value(); }
  Table& load() {
    Table& table = tables.emplace_back(node.environment(), make_file_catalog(s3::make_directory_store(node.environment(), "/t")),
                                       kSmallTableLimits);
    EXPECT_TRUE(world.run(node, table.load()).has_value());
    return table;
  }

  // Follows the version hint like a reader, and requires that every retained snapshot is complete and data/ has no other files.
  void expect_rows(int64_t rows) {
    const int64_t version = std::stoll(read("metadata/version-hint.text"));
    const TableMetadata metadata = parse_metadata(read("metadata/" + metadata_file_name(version)), version).value();
    std::string entries;
    for (const Snapshot& snapshot : metadata.snapshots) {
      entries.clear();
      int64_t listed = 0;
      const std::vector<Manifest> manifests =
          read_manifest_list(read(key_below(metadata.location, snapshot.manifest_list).value())).value();
      for (const Manifest& manifest : manifests) {
        entries += read(manifest.path.substr(metadata.location.size() + 1));
        listed += manifest.added_rows + manifest.existing_rows;
      }
      EXPECT_EQ(listed, number_property(snapshot.summary, "total-records"));
    }
    EXPECT_EQ(number_property(metadata.snapshots.back().summary, "total-records"), rows);
    const std::vector<std::string> files = names("data/");
    EXPECT_EQ(std::ssize(files), rows);
    for (const std::string& name : files) EXPECT_TRUE(entries.contains(name) && read("data/" + name).ends_with("PAR1")) << name;
  }

  runtime::SimWorld world;
  runtime::SimNode& node = world.add_node("writer");
  std::unique_ptr<s3::ObjectStore> store = s3::make_directory_store(node.environment(), "/t");
  std::list<Table> tables;
  int64_t acknowledged = 0;
};

// Property: after power failures at any point, the table has every acknowledged row once, and no leftover data file. Fails if a
// file became reachable before it was durable, or cleanup removed too much or too little.
TEST(LakeTable, power_failures) {
  constexpr int64_t kRows = 20;
  int failures = 0;
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(seed);
    SimulatedLake lake(seed);
    Prng times = lake.world.stream("test", "power failures");
    while (!lake.world.try_run(lake.node, fill_table(lake.node.environment(), kRows, &lake.acknowledged),
                               1us * (times.next() % 40'000))) {
      lake.world.power_cycle(lake.node);
      ++failures;
    }
    lake.expect_rows(kRows);
  }
  EXPECT_GT(failures, 40);
}

// Property: a writer whose version is outdated cannot commit, also after that version has expired. Fails if it overwrote a
// commit, or took a free name among the expired versions for success.
TEST(LakeTable, two_writers) {
  for (const int64_t other_commits : {1, 10}) {
    SimulatedLake lake(1);
    ASSERT_TRUE(lake.fill(2).has_value());
    Table& outdated = lake.load();
    ASSERT_TRUE(lake.world.run(lake.node, begin_one_row(&outdated)).has_value());
    ASSERT_TRUE(lake.fill(2 + other_commits).has_value());
    const Result<void> committed = lake.world.run(lake.node, outdated.commit(Properties(), Properties()));
    ASSERT_FALSE(committed.has_value());
    EXPECT_EQ(committed.error().code(), ErrorCode::kUnavailable);
    ASSERT_TRUE(lake.fill(20).has_value());
    lake.expect_rows(20);
  }
}

// Property: the current writer corrects a version hint that was set back, and an outdated one leaves it alone. Fails if readers
// of an idle table keep seeing an earlier snapshot.
TEST(LakeTable, late_version_hint) {
  SimulatedLake lake(1);
  ASSERT_TRUE(lake.fill(2).has_value());
  Table& outdated = lake.load();
  ASSERT_TRUE(lake.fill(3).has_value());
  Table& current = lake.load();
  ASSERT_TRUE(lake.world.run(lake.node, lake.store->put("metadata/version-hint.text", "2")).has_value());
  ASSERT_TRUE(lake.world.run(lake.node, current.repair_version_hint()).has_value());
  EXPECT_FALSE(lake.world.run(lake.node, outdated.repair_version_hint()).has_value());
  lake.expect_rows(3);
}

// Property: wherever the disk becomes full, the commit fails with kNoSpace and succeeds later. Fails if a partial file stayed or
// became part of the table.
TEST(LakeTable, full_disk) {
  SimulatedLake lake(1);
  ASSERT_TRUE(lake.fill(1).has_value());
  int failures = 0;
  for (uint64_t capacity = lake.node.disk().used_bytes(); lake.acknowledged < 3; capacity += 512) {
    lake.node.disk().options().capacity_bytes = capacity;
    const Result<void> filled = lake.fill(3);
    if (filled) break;
    ASSERT_EQ(filled.error().code(), ErrorCode::kNoSpace);
    ASSERT_LT(++failures, 1000);
  }
  EXPECT_GT(failures, 4);
  lake.node.disk().options() = {};
  ASSERT_TRUE(lake.fill(4).has_value());
  lake.expect_rows(4);
}

// Property: metadata/ stays small, and files of other programs are kept. Fails without expiry or merging, or if cleanup removed a
// name that Weir does not generate.
TEST(LakeTable, bounded_metadata) {
  SimulatedLake lake(1);
  ASSERT_TRUE(lake.fill(1).has_value());
  const std::string foreign = "metadata/0000000001-0000000000000001-notes.avro";
  ASSERT_TRUE(lake.world.run(lake.node, lake.store->put(foreign, "kept")).has_value());
  ASSERT_TRUE(lake.fill(70).has_value());
  lake.expect_rows(70);
  EXPECT_EQ(lake.read(foreign), "kept");
  EXPECT_LE(lake.names("metadata/").size(), 20);
}

// Property: over years of commits there are few manifests, and an entry is rewritten only a few times. Fails if merging stopped,
// or rewrote large manifests in each commit.
TEST(LakeTable, merge_policy) {
  constexpr int64_t kCommits = 200'000;
  constexpr int64_t kEntryBytes = 600;
  std::vector<Manifest> manifests;
  size_t most = 0;
  int64_t rewritten = 0;
  for (int64_t commit = 0; commit < kCommits; ++commit) {
    Manifest added;
    added.added_files = commit % 1000 == 0 ? 20 : 1;
    added.bytes = added.added_files * kEntryBytes;
    for (size_t count = manifests_to_merge(manifests, added); count > 0; --count, manifests.pop_back()) {
      added.existing_files += manifests.back().added_files + manifests.back().existing_files;
      added.bytes += manifests.back().bytes;
    }
    ASSERT_LE(added.bytes, kMergedManifestBytesMax);
    rewritten += added.existing_files;
    manifests.push_back(added);
    most = std::max(most, manifests.size());
  }
  EXPECT_LT(most, 100);
  EXPECT_LT(rewritten, 5 * kCommits);
}

}  // namespace
}  // namespace weir::lake
