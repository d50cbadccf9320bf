#include "weir/registry/subjects.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "weir/registry/failover.h"
#include "weir/registry/merge.h"

namespace weir::registry {
namespace {

using Records = std::vector<SchemasRecord>;

// A version whose schema is the primitive Avro type `type`.
SchemasRecord avro_version(std::string subject, int32_t number, int32_t id, std::string_view type, bool is_deleted = false) {
  return version_record({std::move(subject), number, id, {.text = fmt::format("\"{}\"", type)}, is_deleted});
}

Subjects after_records(const Records& records, Subjects subjects = {}) {
  for (const SchemasRecord& record : records) EXPECT_TRUE(subjects.apply(record)) << record.key;
  return subjects;
}

// "SUBJECT/VERSION=ID" for each version, followed by "-" if it is soft-deleted.
std::string listing_of(const Subjects& subjects) {
  std::vector<std::string> parts;
  for (const SubjectVersion* one : subjects.all())
    parts.push_back(fmt::format("{}/{}={}{}", one->subject, one->number, one->id, one->is_deleted ? "-" : ""));
  return fmt::format("{}", fmt::join(parts, " "));
}

// Fails if a record that Redpanda ignores takes effect, or if a tombstone with the key of an old record does not.
TEST(Subjects, ignore_the_writes_of_redpanda_that_lost_a_race) {
  const auto written = [](int seq, int32_t number, int32_t id) {
    return SchemasRecord{fmt::format(R"({{"keytype":"SCHEMA","seq":{},"subject":"s","version":{},"magic":1}})", seq, number),
                         avro_version("s", number, id, "int").value};
  };
  Subjects subjects = after_records({written(0, 1, 1), written(0, 1, 7), written(2, 2, 2)});
  EXPECT_EQ(listing_of(subjects), "s/1=1 s/2=2");
  EXPECT_EQ(listing_of(after_records({{written(0, 1, 1).key, std::nullopt}}, std::move(subjects))), "s/2=2");
}

// Property: records have the bytes of docs/formats/schemas.md. Fails if a key is spelled differently, so that compaction would
// keep the earlier record.
TEST(SchemasRecords, have_the_stored_format) {
  const SchemaSource proto{.type = schema::SchemaType::kProtobuf, .text = "p", .references = {{"n", "t", 3}}};
  const std::tuple<SchemasRecord, const char*, const char*> cases[] = {
      {avro_version("s", 2, 7, "int"), R"({"keytype":"SCHEMA","subject":"s","version":2,"magic":1})",
       R"({"subject":"s","version":2,"id":7,"schema":"\"int\"","deleted":false})"},
      {version_record({"s", 1, 8, proto, true}), R"({"keytype":"SCHEMA","subject":"s","version":1,"magic":1})",
       R"({"subject":"s","version":1,"id":8,"schemaType":"PROTOBUF","references":[{"name":"n","subject":"t","version":3}],)"
       R"("schema":"p","deleted":true})"},
      {config_record("", {.level = "FULL"}), R"({"keytype":"CONFIG","subject":null,"magic":0})",
       R"({"compatibilityLevel":"FULL"})"},
      {mode_record("", "IMPORT"), R"({"keytype":"MODE","subject":null,"magic":0})", R"({"mode":"IMPORT"})"},
      {highest_id_record(9), R"({"keytype":"NOOP","subject":"__weir_highest_id","magic":0})", R"({"id":9})"},
      {reserved_ids_record(9), R"({"keytype":"NOOP","subject":"__weir_reserved_ids","magic":0})", R"({"id":9})"},
  };
  for (const auto& [record, key, value] : cases) {
    EXPECT_EQ(record.key, key);
    EXPECT_EQ(record.value, value);
  }
}

// Property: each kind of record changes only what it names, and an invalid one changes nothing. Fails if a deletion frees an ID.
TEST(Subjects, apply_one_record) {
  const Records base = {avro_version("a", 1, 1, "int"), avro_version("a", 2, 2, "long"), avro_version("b", 1, 3, "string", true)};
  const char* const unchanged = "a/1=1 a/2=2 b/1=3-";
  const std::tuple<SchemasRecord, bool, const char*> cases[] = {
      {{version_key("b", 1), std::nullopt}, true, "a/1=1 a/2=2"},
      {avro_version("a", 2, 2, "long", true), true, "a/1=1 a/2=2- b/1=3-"},
      {{R"({"keytype":"DELETE_SUBJECT","subject":"a"})", R"({"version":1})"}, true, "a/1=1- a/2=2 b/1=3-"},
      {{R"({"keytype":"CLEAR_SUBJECT","subject":"a"})", "{}"}, true, unchanged},
      {{R"({"keytype":"CLEAR_SUBJECT","subject":null})", "{}"}, true, "a/1=1 a/2=2"},
      {{"not JSON", "{}"}, false, unchanged},
      {{R"({"keytype":"CONTEXT"})", "{}"}, false, unchanged},
      {avro_version(":.context:a", 1, 9, "int"), false, unchanged},
      {avro_version("a", 0, 9, "int"), false, unchanged},
      {avro_version("a", 1, 0, "int"), false, unchanged},
      {{version_key("a", 1), R"({"id":1,"schema":"x","schemaType":"XML"})"}, false, unchanged},
      {{version_key("a", 1), R"({"id":1,"schema":"x","references":[{"name":"n"}]})"}, false, unchanged},
  };
  for (const auto& [record, is_valid, expected] : cases) {
    SCOPED_TRACE(record.key + record.value.value_or(""));
    Subjects subjects = after_records(base);
    EXPECT_EQ(subjects.apply(record).has_value(), is_valid);
    EXPECT_EQ(listing_of(subjects), expected);
    EXPECT_EQ(subjects.highest_id(), 3);
  }
}

// Property: a subject's setting precedes the global one, which precedes the default, except for the mode READONLY_OVERRIDE.
TEST(Subjects, inherit_settings) {
  const std::tuple<Records, const char*, const char*> cases[] = {
      {{}, "BACKWARD", "READWRITE"},
      {{config_record("", {.level = "FULL"}), mode_record("", "READONLY")}, "FULL", "READONLY"},
      {{config_record("s", {.level = "NONE"}), config_record("", {.level = "FULL"})}, "NONE", "READWRITE"},
      {{config_record("s", {.normalize = true}), config_record("", {.level = "FULL"})}, "FULL", "READWRITE"},
      {{config_record("s", {.level = "NONE"}), {config_key("s"), std::nullopt}}, "BACKWARD", "READWRITE"},
      {{mode_record("s", "IMPORT"), mode_record("", "READONLY")}, "BACKWARD", "IMPORT"},
      {{mode_record("s", "IMPORT"), mode_record("", "READONLY_OVERRIDE")}, "BACKWARD", "READONLY_OVERRIDE"},
  };
  for (const auto& [records, level, mode] : cases) {
    const Subjects subjects = after_records(records);
    EXPECT_EQ(subjects.config("s").level, level);
    EXPECT_EQ(subjects.mode("s"), mode);
  }
}

// Property: a deletion has a tombstone for each spelling of the key. Otherwise the version would return after compaction.
TEST(Subjects, delete_every_spelling_of_a_key) {
  const std::string other = R"({"subject":"a","version":1,"magic":1,"keytype":"SCHEMA"})";
  Records tombstones;
  after_records({{other, avro_version("a", 1, 1, "int").value}}).add_tombstones(version_key("a", 1), tombstones);
  std::set<std::string> keys;
  for (const SchemasRecord& record : tombstones) keys.insert(record.value ? "" : record.key);
  EXPECT_EQ(keys, (std::set{version_key("a", 1), other}));
}

// Property: a merge adds the missing versions, never changes the meaning of an ID or a version, and is idempotent.
TEST(RegistryMerge, keeps_the_meaning_of_ids) {
  const Subjects source = after_records({avro_version("a", 1, 1, "int", true), avro_version("a", 2, 2, "long")});
  const std::tuple<Records, MergeOptions, bool, const char*> cases[] = {
      {{}, {}, false, "a/1=1- a/2=2"},
      {{avro_version("a", 1, 1, "int")}, {}, false, "a/1=1 a/2=2"},
      {{avro_version("a", 1, 1, "int")}, {.follows_source = true}, false, "a/1=1- a/2=2"},
      {{version_record({"b", 1, 1, {.text = R"({"type": "int"})"}})}, {}, false, "a/1=1- a/2=2 b/1=1"},
      {{avro_version("b", 1, 1, "string")}, {}, true, "a/2=2 b/1=1"},
      {{avro_version("a", 2, 1, "int")}, {}, true, "a/1=1- a/2=1"},
      {{highest_id_record(1)}, {}, true, "a/2=2"},
      {{highest_id_record(1)}, {.shares_history = true}, false, "a/1=1- a/2=2"},
  };
  for (const auto& [records, options, has_conflict, expected] : cases) {
    const MergePlan plan = plan_merge(source, after_records(records), options);
    const Subjects merged = after_records(plan.records, after_records(records));
    EXPECT_EQ(!plan.conflict.empty(), has_conflict) << expected;
    EXPECT_EQ(listing_of(merged), expected);
    EXPECT_TRUE(plan_merge(source, merged, options).records.empty()) << expected;
  }
}

// Property: a forced promotion reserves the next 100,000 IDs and all up to 1,000,000, also for each earlier promotion, and leaves
// some IDs free.
TEST(RegistryFailover, reserves_ids) {
  const std::tuple<int32_t, int64_t, int32_t> cases[] = {
      {1, 0, 1'000'000}, {950'000, 0, 1'050'000}, {1, 2, 1'200'000}, {INT32_MAX, INT64_MAX, 2'100'000'000}};
  for (const auto& [id, promotions, expected] : cases)
    EXPECT_EQ(last_reserved_id(after_records({avro_version("a", 1, id, "int")}), promotions), expected);
}

// Property: from the first version that both registries have used, the local ones move and keep their IDs, unless a local schema
// refers to one of them.
TEST(RegistryFailover, moves_diverged_versions) {
  const Subjects source = after_records({avro_version("a", 1, 1, "int"), avro_version("a", 2, 100, "long")});
  const auto moved = [&](const Records& local) {
    return listing_of(after_records(move_diverged_versions(source, after_records(local)), after_records(local)));
  };
  Records local = {avro_version("a", 1, 1, "int"), avro_version("a", 2, 5, "float"), avro_version("a", 3, 6, "double")};
  EXPECT_EQ(moved(local), "a/1=1 a.diverged/5=5 a.diverged/6=6");
  local.push_back(version_record({"b", 1, 7, {.text = "\"n\"", .references = {{"n", "a", 3}}}}));
  EXPECT_EQ(moved(local), "a/1=1 a/2=5 a/3=6 b/1=7");
}

}  // namespace
}  // namespace weir::registry
