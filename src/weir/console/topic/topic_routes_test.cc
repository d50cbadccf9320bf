#include "weir/console/console_fixture_test.h"
#include "weir/streams/source/source_server_test.h"

namespace weir::console {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

struct TopicRoutesTest : ConsoleTest {
  TopicRoutesTest() { broker.create("shop.events", 2); }

  // Appends a record with a later timestamp than the previous one.
  void write(size_t partition, const std::string& value) {
    broker.append("shop.events", partition, {value});
    world.run_for(2ms);
  }
  codec::JsonValue read(const std::string& query) {
    const http::Response response = get("/api/topics/shop.events" + query);
    EXPECT_EQ(response.status, 200) << response.body;
    auto json = codec::parse_json(response.body);
    EXPECT_TRUE(json) << response.body;
    return std::move(*json);
  }
  static std::vector<std::string> values(const codec::JsonValue& response) {
    std::vector<std::string> all;
    for (const auto& record : response.field("records")->items) all.push_back(record.field("value")->text);
    return all;
  }

  streams::SourceServer broker{world.add_node("nowhere")};
};

// Property: records of all partitions are merged newest first, and paging backward returns each once. Fails if a busy partition
// hides a quiet one, or a record is lost between pages.
TEST_F(TopicRoutesTest, newest_first) {
  for (int i = 0; i < 100; ++i) write(i % 10 == 0 ? 1 : 0, std::to_string(i));
  codec::JsonValue response = read("/records?limit=12");
  EXPECT_THAT(values(response), ElementsAre("99", "98", "97", "96", "95", "94", "93", "92", "91", "90", "89", "88"));
  EXPECT_EQ(response.field("from")->text, "0:90,1:10");
  std::vector<std::string> all = values(response);
  while (response.field("before")->kind == codec::JsonValue::Kind::kText) {
    response = read("/records?limit=7&before=" + response.field("before")->text);
    for (const std::string& value : values(response)) all.push_back(value);
    ASSERT_LE(all.size(), 100u);
  }
  ASSERT_EQ(all.size(), 100u);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(all[99 - i], std::to_string(i));
  EXPECT_THAT(values(read("/records?limit=2&partition=1")), ElementsAre("90", "80"));
}

// Property: following a topic returns each new record once. Fails if a record is repeated, or the offsets advance without one.
TEST_F(TopicRoutesTest, resumes_from_offsets) {
  write(0, "a");
  write(1, "b");
  const std::string from = read("/records").field("from")->text;
  codec::JsonValue response = read("/records?from=" + from);
  EXPECT_THAT(values(response), ElementsAre());
  EXPECT_EQ(response.field("from")->text, from);
  write(1, "c");
  write(0, "d");
  response = read("/records?from=" + from);
  EXPECT_THAT(values(response), ElementsAre("c", "d"));
  EXPECT_THAT(values(read("/records?from=" + response.field("from")->text)), ElementsAre());
  EXPECT_THAT(get("/api/topics/shop.events/records?from=" + from).body, HasSubstr("\"end_reached\":true"));
  EXPECT_THAT(values(read("/records?offset=1&limit=1")), ElementsAre("c"));
}

// Property: a list truncates a large record, and the single-record route returns all of it. Fails if a character is split.
TEST_F(TopicRoutesTest, one_record) {
  std::string large = "x";
  for (int i = 0; i < 1000; ++i) large += "é";
  write(0, "first");
  write(0, large);
  const codec::JsonValue response = read("/records?limit=1");
  const codec::JsonValue& seen = response.field("records")->items.at(0);
  EXPECT_EQ(seen.field("value")->text, large.substr(0, 999));
  EXPECT_EQ(seen.field("bytes")->text, "2001");
  const codec::JsonValue whole = read("/records/0/1");
  EXPECT_EQ(whole.field("value")->text, large);
  EXPECT_EQ(whole.field("headers")->items.size(), 0u);
  EXPECT_EQ(get("/api/topics/shop.events/records/0/2").status, 404);
  EXPECT_EQ(get("/api/topics/shop.events/records/5/0").status, 404);
}

// Property: the histogram counts every record, also if the broker returns no largest timestamp. Fails if it is null or ends
// early, so that the console's search misses records.
TEST_F(TopicRoutesTest, histogram_without_the_largest_timestamp) {
  const auto counted = [&] {
    const codec::JsonValue response = read("?buckets=4");
    int64_t count = 0;
    if (const codec::JsonValue* const buckets = response.field("histogram")->field("records")) {
      for (const codec::JsonValue& bucket : buckets->items) count += bucket.whole.value_or(0);
    }
    return count;
  };
  for (size_t i = 0; i < 10; ++i) write(i % 2, "a");
  EXPECT_EQ(counted(), 10);
  constexpr int64_t kYear2100 = 4'102'444'800'000;
  // Too many for an exact count.
  for (int64_t i = 0; i < 10'000; ++i) broker.append_keyed("shop.events", 0, kYear2100 + i * 1000, "k", "b");
  EXPECT_EQ(counted(), 10'010);
}

// Property: a topic reports its offset ranges, and invalid requests get a helpful error.
TEST_F(TopicRoutesTest, reports_offset_ranges_and_invalid_parameters) {
  write(0, "a");
  EXPECT_EQ(get("/api/topics/shop.events").body,
            "{\"topic\":\"shop.events\",\"partitions\":[{\"partition\":0,\"first\":0,\"next\":1},"
            "{\"partition\":1,\"first\":0,\"next\":0}],\"histogram\":null}\n");
  EXPECT_THAT(get("/api/topics/shop.events?buckets=x").body, HasSubstr("must be an integer"));
  EXPECT_EQ(get("/api/topics/missing").status, 404);
  EXPECT_THAT(get("/api/topics/shop.events/records?limit=x").body, HasSubstr("limit must be an integer from 0 to 1000"));
  EXPECT_THAT(get("/api/topics/shop.events/records?from=7").body, HasSubstr("from must be PARTITION:OFFSET,..."));
  EXPECT_THAT(get("/api/topics/shop.events/records?sort=x").body, HasSubstr("unknown parameter \\\"sort"));
  EXPECT_EQ(get("/api/topics/shop.events/records?partition=9").status, 404);
}

}  // namespace
}  // namespace weir::console
