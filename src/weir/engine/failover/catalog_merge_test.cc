#include "weir/engine/failover/catalog_merge.h"

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/failover/unit_versions.h"
#include "weir/engine/job/job_layout.h"

namespace weir::engine {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class CatalogMergeTest : public testing::Test {
 protected:
  static constexpr const char* kSource = "CREATE SOURCE s (k text, v int) WITH (topic = 's');";
  static constexpr const char* kTotals = "CREATE MATERIALIZED VIEW totals AS SELECT k, sum(v) AS v FROM s GROUP BY k;";
  static constexpr const char* kCount = "CREATE MATERIALIZED VIEW n AS SELECT count(*) AS n FROM s;";

  // The objects of a directory in which each text was executed.
  static Objects directory(const std::vector<std::string>& texts, const std::string& unit = "") {
    Objects objects;
    for (const std::string& text : texts) {
      RemainingObjects rest = without_unit(objects, unit, "", {});
      const std::vector<sql::Prepared> prepared = sql::prepare(text, rest.catalog).value();
      const Names defined = apply_statements(prepared, {.unit = unit}, Owners(), rest);
      ChangePlan plan = plan_change(objects, std::move(rest.file), defined, 1).value();
      apply_pauses(prepared, plan.next.file);
      normalize_jobs(plan.next);
      objects = std::move(plan.next);
    }
    return objects;
  }
  Result<void> merge(const Objects& objects, const std::string& node) {
    return merge_directory({objects, node, node, true}, catalog_);
  }
  const ObjectEntry& entry(const std::string& name) const {
    return *std::ranges::find(catalog_.objects.objects, name, &ObjectEntry::name);
  }
  // "member:job" of the directory from which the job starts.
  std::string seed(uint64_t job) const {
    const JobSeed& seed = catalog_.jobs.at(job).seed;
    return seed.directory_member + ":" + std::to_string(seed.directory_job);
  }

  CatalogState catalog_;
};

// Property: apart from their job numbers, entries are unchanged, and each job starts from its own log. Fails if the jobs of two
// directories share a number, or a previous version, pause, owner or table topic is lost.
TEST_F(CatalogMergeTest, renumbers_jobs_and_keeps_entries) {
  ASSERT_TRUE(merge(directory({kSource, kCount}), "1"));
  Objects second = directory({kSource, kTotals, "CREATE OR REPLACE MATERIALIZED VIEW totals AS SELECT k FROM s",
                              "ALTER MATERIALIZED VIEW totals PAUSE"});
  second.entry("totals")->owner = "User:alice";
  second.file.table_topics = {{"t-0123456789ab", true}};
  ASSERT_TRUE(merge(second, "2"));
  ObjectEntry totals = entry("totals");
  EXPECT_EQ(seed(entry("n").job), "1:1");
  EXPECT_EQ(seed(totals.previous.value().job), "2:1");
  EXPECT_EQ(seed(totals.job), "2:2");
  EXPECT_EQ(catalog_.objects.next_job, 4);
  EXPECT_EQ(catalog_.objects_revision, 2);
  EXPECT_EQ(catalog_.jobs.at(totals.job).revision, 2);
  EXPECT_EQ(catalog_.objects.table_topics.size(), 1);
  totals.job = 2;
  totals.previous->job = 1;
  EXPECT_EQ(text_of(ObjectsFile{.objects = {totals}}), text_of(ObjectsFile{.objects = {*second.entry("totals")}}));
}

// Property: a declaration that differs only in spelling merges, and the catalog's state is kept. Fails if the duplicate gets a
// second entry, or its readers lose their state.
TEST_F(CatalogMergeTest, merges_equal_declarations) {
  ASSERT_TRUE(merge(directory({kSource, kTotals}), "1"));
  ASSERT_TRUE(merge(directory({"create source s (k text,  v int) with (topic = 's')",
                               std::string(kTotals) + "CREATE MATERIALIZED VIEW most AS SELECT max(v) AS v FROM totals"}),
                    "2"));
  EXPECT_EQ(catalog_.objects.objects.size(), 3);
  EXPECT_EQ(seed(entry("totals").job), "1:1");
  EXPECT_EQ(seed(entry("most").job), "2:1");
}

// Property: a conflict names the object and changes nothing. Fails if a view silently continues over another source.
TEST_F(CatalogMergeTest, rejects_another_definition) {
  ASSERT_TRUE(merge(directory({kSource}), "1"));
  const std::string before = text_of(catalog_);
  const Result<void> merged = merge(directory({"CREATE SOURCE s (k text, v int) WITH (topic = 'S')", kCount}), "2");
  ASSERT_FALSE(merged);
  EXPECT_EQ(merged.error().sql_state(), SqlState::kDuplicateTable);
  EXPECT_THAT(merged.error().message(), HasSubstr("source \"s\""));
  EXPECT_EQ(text_of(catalog_), before);
}

// Property: a directory and its snapshots are recognized after their objects were dropped, and other directories are not. Fails
// if a restored node adds its objects again, or a new one loses them.
TEST_F(CatalogMergeTest, recognizes_imported_directories) {
  const Objects imported = directory({kSource, kTotals});
  const Objects snapshot = directory({kSource, kCount});
  const Objects reused = directory({"CREATE SOURCE other (n int) WITH (topic = 'other')"});
  EXPECT_FALSE(is_imported({imported, "1", "1"}, catalog_));
  ASSERT_TRUE(merge(imported, "1"));
  catalog_.objects = {};
  EXPECT_TRUE(is_imported({imported, "1", "moved"}, catalog_));
  EXPECT_TRUE(is_imported({snapshot, "1", "1"}, catalog_));
  EXPECT_FALSE(is_imported({snapshot, "2", "2"}, catalog_));
  EXPECT_FALSE(is_imported({reused, "1", "1"}, catalog_));
}

// Property: different files with one name stay different units. Fails if loading one would drop the objects of the other.
TEST_F(CatalogMergeTest, separates_units_of_one_name) {
  ASSERT_TRUE(merge(directory({std::string(kSource) + kTotals}, "views.sql"), "1"));
  ASSERT_TRUE(merge(directory({std::string(kSource) + kCount}, "views.sql"), "2"));
  EXPECT_EQ(entry("totals").unit, "views.sql");
  EXPECT_EQ(entry("n").unit, "node-2/views.sql");
  EXPECT_EQ(choose_group_unit(catalog_.objects, "renamed.sql", kTotals), "views.sql");
  EXPECT_EQ(choose_group_unit(catalog_.objects, "other.sql", kSource), "other.sql");
}

// Property: only sinks that would write to the same topic twice are reported. Fails if a conflict pauses a harmless sink.
TEST_F(CatalogMergeTest, finds_duplicated_outputs) {
  ASSERT_TRUE(merge(directory({kSource, "CREATE SINK a AS SELECT k FROM s", "CREATE SINK b AS SELECT k FROM s", kCount}), "1"));
  const Objects returned =
      directory({kSource, "CREATE SINK a AS SELECT v FROM s", "CREATE SINK b AS SELECT k FROM s WITH (topic = 'c')", kCount});
  EXPECT_THAT(duplicated_outputs({returned, "2", "2", true}, catalog_), ElementsAre("a"));
}

// Property: a marker holds the objects, and is no file `objects` of version 1 or 2. Fails if an earlier release could run them.
TEST_F(CatalogMergeTest, marker_is_not_an_objects_file) {
  const ObjectsFile file = directory({kSource, kCount}).file;
  const std::string marker = import_marker(file);
  EXPECT_TRUE(is_catalog_copy(marker) && is_import_marker(marker));
  EXPECT_EQ(text_of(parse_import_marker(marker).value()), text_of(file));
  EXPECT_EQ(parse_objects_file(marker).error().code(), ErrorCode::kUnsupportedVersion);
}

}  // namespace
}  // namespace weir::engine
