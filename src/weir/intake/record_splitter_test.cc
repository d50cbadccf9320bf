#include "weir/intake/record_splitter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fmt/format.h>

namespace weir::intake {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// The records of `body`, fed in chunks of `step` bytes. An error is appended last, with its line.
std::vector<std::string> split(std::string_view body, size_t step, bool splits_arrays = true) {
  RecordSplitter splitter(splits_arrays);
  std::vector<std::string> records;
  for (size_t at = 0;; at += step) {
    if (at < body.size())
      splitter.add(body.substr(at, step));
    else
      splitter.end();
    for (;;) {
      const auto record = splitter.next();
      if (!record) {
        records.push_back(fmt::format("line {}: {}", splitter.line(), record.error().message()));
        return records;
      }
      if (!*record) break;
      records.emplace_back(**record);
    }
    if (at >= body.size()) return records;
  }
}

// Property: records may end with CR alone.
TEST(RecordSplitter, cr_line_ends) { EXPECT_THAT(split("{\"a\":1}\r2\r{}\r", 3), ElementsAre("{\"a\":1}", "2", "{}")); }

// Property: the records do not depend on how the body is divided into chunks. Fails if a bracket or a quote inside a string is
// counted.
TEST(RecordSplitter, is_independent_of_chunk_boundaries) {
  for (size_t step = 1; step < 40; ++step) {
    EXPECT_THAT(split(" {\"a\": \"}\\\"{\"} ", step), ElementsAre("{\"a\": \"}\\\"{\"}"));
    EXPECT_THAT(split("[ 1,{\"a\":[2,3]} ,\"x,]\" ]\n", step), ElementsAre("1", "{\"a\":[2,3]}", "\"x,]\""));
    EXPECT_THAT(split("{\"a\":1}\r\n{\"a\":\n2}\n\n{\"a\":3}", step), ElementsAre("{\"a\":1}", "{\"a\":\n2}", "{\"a\":3}"));
    EXPECT_THAT(split("[1]\n[2,3]", step, false), ElementsAre("[1]", "[2,3]"));
    EXPECT_THAT(split("42", step), ElementsAre("42"));
    EXPECT_THAT(split("\xEF\xBB\xBF{\"a\":1}\r\n{\"a\":2}\r\n", step), ElementsAre("{\"a\":1}", "{\"a\":2}"));
    EXPECT_THAT(split(std::string_view("\xFF\xFE{\0}\0", 6), step), ElementsAre(HasSubstr("UTF-16 input is not supported")));
    EXPECT_THAT(split("[]", step), IsEmpty());
    EXPECT_THAT(split(" \n", step), IsEmpty());
  }
}

// Property: an error names the line on which its record starts, and the records before it are returned.
TEST(RecordSplitter, reports_errors_with_their_line) {
  for (const size_t step : {1u, 7u, 1000u}) {
    EXPECT_THAT(split("[1,2\n 3]", step), ElementsAre("1", "2", "line 2: expected \",\" or \"]\" after an array element"));
    EXPECT_THAT(split("[1,\n2", step), ElementsAre("1", "2", "line 2: unterminated array: expected \"]\""));
    EXPECT_THAT(split("[1] 2", step), ElementsAre("1", "line 1: unexpected content after the array"));
    EXPECT_THAT(split("{\"a\":1}\n{\"a\":2\n{\"a\":3}\n", step),
                ElementsAre("{\"a\":1}", HasSubstr("line 2: expected \",\" or \"}\" at byte 8")));
  }
}

// Property: an unterminated record is rejected once it is too large, with the position of the missing bracket if there is one.
// Fails if one bad line causes the whole body to be buffered.
TEST(RecordSplitter, bounded) {
  const std::string line = "{\"text\":\"" + std::string(1 << 12, 'x') + "\"}\n";
  RecordSplitter splitter(true, 1 << 16);
  splitter.add("{\"a\":1\n");
  Result<std::optional<std::string_view>> found = std::nullopt;
  for (int i = 0; i < 20 && found; ++i) {
    splitter.add(line);
    found = splitter.next();
  }
  ASSERT_FALSE(found);
  EXPECT_THAT(found.error().message(), HasSubstr("at byte 8"));

  RecordSplitter endless(true, 1 << 16);
  endless.add("\"");
  found = std::nullopt;
  for (int i = 0; i < 20 && found; ++i) {
    endless.add(std::string(1 << 12, 'x'));
    found = endless.next();
  }
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().code(), ErrorCode::kMessageTooLarge);
}

}  // namespace
}  // namespace weir::intake
