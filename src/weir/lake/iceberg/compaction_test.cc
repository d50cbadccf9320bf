// Position deletes, compaction and expiry. tests/connectors/test_lake_catalog.py adds other writers and readers.
#include "weir/lake/iceberg/compaction.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "weir/lake/iceberg/cleanup.h"
#include "weir/runtime/sim/world.h"

namespace weir::lake {
namespace {

// Commit N adds the values N and -N, and deletes the negative value of the commit before it. It checks all rows first.
Task<Result<void>> commit_next_pair(Table* table, int64_t done) {
  const TableLayout layout{{{{"n", {.kind = columnar::TypeKind::kBigint}}}}, std::nullopt};
  const ParquetProjection projection{std::make_shared<const columnar::Schema>(layout.schema), {1}};
  WEIR_CO_CHECK(table->begin(layout, Operation::kChange));
  WEIR_CO_CHECK(co_await table->update_live_files());
  std::multiset<int64_t> found;
  for (const auto& [number, live] : table->live_files().files()) {
    if (live.file.content != FileContent::kData) continue;
    FileCursor cursor{live.file, projection};
    WEIR_CO_CHECK(co_await table->reader().advance(&cursor));
    for (uint32_t row = 0; row < cursor.batch.rows; ++row) {
      if (live.deleted.contains(row)) continue;
      if (*found.insert(cursor.batch.columns[0]->get<int64_t>(row)) < 0) table->deleted_rows()[number].insert(row);
    }
  }
  std::multiset<int64_t> expected;
  for (int64_t n = 1; n <= done; ++n) expected.insert(n);
  if (done > 0) expected.insert(-done);
  EXPECT_EQ(found, expected);

  columnar::BatchBuilder rows(projection.schema);
  for (const int64_t value : {done + 1, -done - 1}) {
    rows.column(0).add<int64_t>(value);
    rows.end_row();
  }
  WEIR_CO_CHECK(co_await table->append(rows.finish()));
  const Properties properties{{"done", std::to_string(done + 1)}};
  co_return co_await table->commit(properties, Properties());
}

Task<Result<void>> commit_pairs(runtime::Environment env, int64_t commits) {
  Table table(env, make_file_catalog(s3::make_directory_store(env, "/t")), {.snapshots = 2});
  WEIR_CO_CHECK(co_await table.load());
  for (int64_t done = table.metadata() != nullptr ? number_property(table.metadata()->properties, "done") : 0; done < commits;
       ++done) {
    WEIR_CO_CHECK(co_await commit_next_pair(&table, done));
    WEIR_CO_CHECK(co_await compact(&table, CompactionScope::kOwnFiles));
  }
  co_return Result<void>();
}

// Property: after power failures at any point of a commit, a compaction or a cleanup, the rows are exact and few files remain.
// Fails if a compaction restored or lost a row, or cleanup deleted a file that is in use.
TEST(LakeCompaction, power_failures) {
  constexpr int64_t kCommits = 25;
  int failures = 0;
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    runtime::SimWorld world(seed);
    runtime::SimNode& node = world.add_node("writer");
    Prng times = world.stream("test", "power failures");
    for (; !world.try_run(node, commit_pairs(node.environment(), kCommits), 1us * (times.next() % 100'000)); ++failures)
      world.power_cycle(node);
    ASSERT_TRUE(world.run(node, commit_pairs(node.environment(), kCommits + 1)).has_value()) << seed;
    EXPECT_LT(world.run(node, node.disk().list("/t/data")).value().size(), 3 * kFilesPerMergeMin) << seed;
  }
  EXPECT_GT(failures, 10);
}

// Property: few small files exist at any time, and a byte is rewritten only a few times. Fails if merging stopped, or each merge
// included the largest file.
TEST(LakeCompaction, merge_policy) {
  constexpr int64_t kTarget = 64 << 20;
  constexpr int64_t kCommitBytes = 20'000;
  constexpr int64_t kCommits = 10'000;
  std::vector<MergeCandidate> files;
  FileNumber next = 0;
  int64_t rewritten = 0;
  for (int64_t commit = 0; commit < kCommits; ++commit) {
    files.push_back({next++, kCommitBytes});
    int64_t merged = 0;
    for (const FileNumber number : files_to_merge(files, kTarget)) {
      const auto file = std::ranges::find(files, number, &MergeCandidate::number);
      merged += file->bytes;
      files.erase(file);
    }
    if (merged > 0) files.push_back({next++, merged});
    rewritten += merged;
    ASSERT_LE(merged, kTarget);
    ASSERT_LT(files.size(), 25);
  }
  EXPECT_LT(rewritten, 10 * kCommits * kCommitBytes);
}

// Property: expiry follows the option, then the table's settings, and keeps what refs need. Fails if it removed such a snapshot.
TEST(LakeCompaction, expiry) {
  using Ids = std::vector<int64_t>;
  TableMetadata table;
  for (int64_t id = 1; id <= 7; ++id)
    table.snapshots.push_back({.sequence_number = id, .id = id, .parent_id = id - 1, .time = id * 1000});
  table.current_snapshot_id = 7;
  const auto kept = [&](std::optional<Duration> retention) {
    TableMetadata copy = table;
    expire_snapshots(copy, retention, 2);
    Ids ids;
    for (const Snapshot& snapshot : copy.snapshots) ids.push_back(snapshot.id);
    return ids;
  };
  EXPECT_EQ(kept({}), (Ids{6, 7}));
  table.properties["history.expire.max-snapshot-age-ms"] = "1500";
  EXPECT_EQ(kept({}), (Ids{5, 6, 7}));
  EXPECT_EQ(kept(0s), (Ids{7}));
  table.refs = {{"branch", 2, true}, {"tag", 4, false}};
  EXPECT_EQ(kept(0s), (Ids{1, 2, 4, 7}));
  table.properties["gc.enabled"] = "false";
  EXPECT_EQ(kept(0s).size(), 7);
}

// Property: a path in foreign metadata cannot lead out of the table. Fails if a sibling directory or ".." were accepted.
TEST(LakeCompaction, foreign_paths) {
  EXPECT_EQ(key_below("file:///t", "file:/t/data/a").value(), "data/a");
  EXPECT_EQ(key_below("s3://b/t", "s3a://b/t/data/a").value(), "data/a");
  for (const char* path : {"file:///t2/a", "file:///t/../a", "s3://t/a", ""})
    EXPECT_FALSE(key_below("file:///t", path).has_value()) << path;
}

}  // namespace
}  // namespace weir::lake
