#include "weir/engine/catalog/objects_file.h"

#include <gtest/gtest.h>

#include "weir/engine/catalog/topic_notes.h"

namespace weir::engine {
namespace {

// Property: a file written before objects had owners is read completely, and its objects have no owner. Fails if an upgrade stops
// them.
TEST(ObjectsFile, reads_a_file_without_owners) {
  const auto file = parse_objects_file(
      R"({"version":1,"next_job":3,"objects":[{"unit":"","name":"a","kind":"view","sql":"CREATE VIEW a AS SELECT 1","job":2,"since":0}]})");
  ASSERT_TRUE(file) << file.error().message();
  ASSERT_EQ(file->objects.size(), 1U);
  EXPECT_EQ(file->objects[0].name, "a");
  EXPECT_EQ(file->objects[0].job, 2U);
  EXPECT_TRUE(file->objects[0].owner.empty());
}

// Property: owners survive a round trip, whatever characters their names contain. Fails if a restart assigns an object to another
// user.
TEST(ObjectsFile, keeps_owners) {
  ObjectsFile file{.next_job = 7, .objects = {}};
  file.objects.push_back({.unit = "u",
                          .name = "n",
                          .kind = sql::ObjectKind::kTable,
                          .sql = "q",
                          .owner = R"(User:"a",{b})",
                          .host = "10.0.0.1",
                          .user = {5, 6}});
  file.objects.push_back({.unit = "", .name = "m", .kind = sql::ObjectKind::kSink, .sql = "\"\n", .job = 6, .since_us = 5});
  const auto read = parse_objects_file(text_of(file));
  ASSERT_TRUE(read) << read.error().message();
  EXPECT_EQ(read->next_job, 7U);
  ASSERT_EQ(read->objects.size(), 2U);
  EXPECT_EQ(read->objects[0].owner, file.objects[0].owner);
  EXPECT_EQ(read->objects[0].host, "10.0.0.1");
  EXPECT_EQ(read->objects[0].user, (Uuid{5, 6}));
  EXPECT_TRUE(read->objects[1].user.is_zero());
  EXPECT_EQ(read->objects[1].sql, "\"\n");
  EXPECT_EQ(read->objects[1].since_us, 5);
}

// Property: in a file of version 1, an alert recomputes all views, and a view recomputes those of other jobs. Fails if an upgrade
// plans them differently, so that their stored state no longer matches.
TEST(ObjectsFile, version_1_inlines_the_views_of_other_jobs) {
  const auto file = parse_objects_file(R"({"version":1,"next_job":3,"objects":[
      {"unit":"","name":"a","kind":"materialized view","sql":"","job":1,"since":0},
      {"unit":"","name":"b","kind":"materialized view","sql":"","job":2,"since":0},
      {"unit":"","name":"c","kind":"materialized view","sql":"","job":2,"since":0},
      {"unit":"","name":"d","kind":"alert","sql":"","job":2,"since":0}]})");
  ASSERT_TRUE(file) << file.error().message();
  EXPECT_EQ(file->objects[2].recipe.not_inlined, std::vector<std::string>{"b"});
  EXPECT_EQ(file->objects[3].recipe.not_inlined, std::vector<std::string>{});
  EXPECT_EQ(file->objects[2].planner, 1);
}

// Property: recipes, previous versions and pauses are read back, and a planner of a later release is rejected.
TEST(ObjectsFile, keeps_plans_and_pauses) {
  ObjectEntry entry{.unit = "u",
                    .name = "v",
                    .kind = sql::ObjectKind::kMaterializedView,
                    .sql = "new",
                    .job = 2,
                    .origin = "/a/u",
                    .planner = 2};
  entry.recipe.statements = {{"source", 1}, {"view", 2}};
  entry.previous = PreviousVersion{1, {{{"old", 1}}, std::vector<std::string>{"w"}}};
  entry.pause = Pause{Pause::Cause::kMemory, "too \"large\"", 77};
  const auto read = parse_objects_file(engine::text_of({.next_job = 3, .objects = {entry}}));
  ASSERT_TRUE(read) << read.error().message();
  const ObjectEntry& back = read->objects.at(0);
  EXPECT_EQ(back.origin, "/a/u");
  EXPECT_EQ(back.recipe.statements, entry.recipe.statements);
  EXPECT_FALSE(back.recipe.not_inlined);
  EXPECT_EQ(back.serving_job(), 1U);
  EXPECT_EQ(back.previous->recipe.not_inlined, std::vector<std::string>{"w"});
  EXPECT_EQ(back.pause->cause, Pause::Cause::kMemory);
  EXPECT_EQ(back.pause->reason, entry.pause->reason);
  EXPECT_EQ(back.pause->bytes, 77U);

  entry.planner = 1000;
  EXPECT_EQ(parse_objects_file(engine::text_of({.next_job = 3, .objects = {entry}})).error().code(),
            ErrorCode::kUnsupportedVersion);
}

// Property: an object of a later release is stored unchanged. Fails if its kind is rejected or replaced.
TEST(ObjectsFile, keeps_an_unknown_kind) {
  const auto file = parse_objects_file(
      R"({"version":2,"next_job":1,"objects":[{"unit":"","name":"a","kind":"trigger","sql":"","job":0,"since":0,"planner":1}]})");
  ASSERT_TRUE(file);
  EXPECT_TRUE(text_of(*file).contains(R"("kind":"trigger")"));
}

// Property: the notes of release 0.4.0 are decoded, and written again with the same bytes in the same order, as is a note of a
// later release. Fails if a quote in a column or a value ends it early, or if a note counts as a topic.
TEST(ObjectsFile, keeps_the_topic_notes_of_0_4_0) {
  const std::string stored =
      "{\"version\":4,\"next_job\":1,\"objects\":[\n],"
      R"("table_topics":[{"name":"t missing \"a \"\"b\"\" 'c\" 'it''s \"x\"'","generated":false},)"
      R"({"name":"u truncated","generated":false},{"name":"u-0123456789ab","generated":true},)"
      R"({"name":"t missing \"n\" ''","generated":false},{"name":"t missing \"later","generated":false}]})"
      "\n";
  const auto file = parse_objects_file(stored);
  ASSERT_TRUE(file) << file.error().message();
  std::vector<TableTopic> entries = file->table_topics;
  const TopicNotes notes(entries, "t");
  const std::map<std::string, std::string> values{{R"(a "b" 'c)", R"(it's "x")"}, {"n", ""}};
  EXPECT_EQ(notes.all(TableTopic::Fact::kMissingValue), values);
  EXPECT_EQ(notes.find(TableTopic::Fact::kTruncated), nullptr);
  EXPECT_NE(TopicNotes(entries, "u").find(TableTopic::Fact::kTruncated), nullptr);
  EXPECT_EQ(find_table_topic(file->table_topics, {"u"}), nullptr);
  EXPECT_EQ(find_table_topic(file->table_topics, {"u-0123456789ab"}), &file->table_topics[2]);
  EXPECT_EQ(text_of(*file), stored);
}

}  // namespace
}  // namespace weir::engine
