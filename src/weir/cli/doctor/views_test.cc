#include "weir/cli/doctor/views.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::cli {
namespace {

using testing::ElementsAre;

// Property: the HTTP listener is sought on the broker's host, and never at another machine's loopback address. Fails if the
// reported default is trusted although --port has moved it.
TEST(DoctorViews, finds_the_http_listener) {
  const auto urls = [](const runtime::Endpoint& broker, const std::string& listener) {
    return http_urls_of(broker, {{"weir.http.listener", listener}});
  };
  EXPECT_THAT(urls({"localhost", 9092}, "localhost:8080"), ElementsAre("http://localhost:8080", "http://localhost:9094"));
  EXPECT_THAT(urls({"localhost", 7000}, "localhost:8080"), ElementsAre("http://localhost:7002", "http://localhost:8080"));
  EXPECT_THAT(urls({"db-1", 9092}, "https://0.0.0.0:8443"), ElementsAre("https://db-1:8443"));
  EXPECT_THAT(urls({"db-1", 9092}, "localhost:8080"), ElementsAre());
  EXPECT_THAT(urls({"db-1", 9092}, "127.0.0.1:81"), ElementsAre());
  EXPECT_THAT(urls({"localhost", 9092}, ""), ElementsAre());
  EXPECT_THAT(http_urls_of({"localhost", 9092}, {}), ElementsAre());
}

// Property: a finding keeps its severity and names the way on, and objects that could not be checked are an error. Fails if a
// node with a stopped view, or without a responding SQL process, passes.
TEST(DoctorViews, repeats_findings) {
  Findings findings;
  check_object_findings("SQL", *codec::parse_json(R"({"findings":[{"severity":"warning"},{"severity":"unknown"},
      {"severity":"unknown","check":"acknowledgements"},
      {"severity":"error","remedy":"Fix it.","acknowledgeable":true,"warning_ids":["a","b"]}]})"),
                        findings);
  ASSERT_EQ(findings.size(), 4U);
  for (size_t i = 0; i < findings.size(); ++i)
    EXPECT_EQ(findings[i].severity, i % 2 == 0 ? Severity::kWarning : Severity::kError);
  EXPECT_THAT(findings[3].advice, testing::HasSubstr("ALTER WARNING 'a', 'b' ACKNOWLEDGE"));
  findings.clear();
  check_object_findings("SQL", *codec::parse_json(R"({"findings":[]})"), findings);
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings[0].severity, Severity::kOk);
}

// Property: the offsets of an object are attributed to the topics with their IDs. Fails if those of a deleted topic are compared
// with another topic.
TEST(DoctorViews, reads_offsets) {
  const auto topic = std::make_shared<const client::Topic>(client::Topic{.name = "clicks", .id = Uuid{0, 1}});
  const std::vector<TopicReader> readers = view_readers(*codec::parse_json(R"({"objects":[{"kind":"sink","name":"s","offsets":[
      {"topic_id":"AAAAAAAAAAAAAAAAAAAAAQ","partition":2,"offset":7},{"topic_id":"deleted","partition":0,"offset":1}]}]})"),
                                                        {topic});
  ASSERT_EQ(readers.size(), 1U);
  EXPECT_EQ(readers[0].about, "sink s");
  EXPECT_EQ(readers[0].topic, "clicks");
  EXPECT_THAT(readers[0].next, ElementsAre(testing::Pair(PartitionIndex(2), Offset(7))));
}

}  // namespace
}  // namespace weir::cli
