// Tests the parsers of checkpoints and positions with damaged text.
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "weir/connect/cdc/postgres/position.h"
#include "weir/connect/file/file_position.h"
#include "weir/connect/source_topics.h"

namespace weir::connect {
namespace {

// `text` must be accepted, but not if it is cut short or one of its values has another type.
void expect_strict_parser(const std::string& text, bool (*accepts)(std::string_view)) {
  EXPECT_TRUE(accepts(text)) << text;
  for (size_t size = 1; size < text.size(); ++size) EXPECT_FALSE(accepts(text.substr(0, size))) << size;
  for (size_t begin = 1; begin < text.size(); ++begin) {
    if (!std::string_view(":[,").contains(text[begin - 1]) || std::string_view("[{").contains(text[begin])) continue;
    const size_t size = text.find_first_of(":,]}", begin) - begin;
    for (const char* other : {"null", "{}", "1.5", "1e30", text[begin] == '"' ? "7" : "\"7\""}) {
      const std::string damaged = std::string(text).replace(begin, size, other);
      EXPECT_FALSE(accepts(damaged)) << damaged;
    }
  }
  EXPECT_FALSE(accepts(std::string(100'000, '[') + "\n"));
}

// Property: a damaged checkpoint or position is rejected. Fails if a value of the wrong type is read as zero or as empty, which
// would make the source skip or repeat records.
TEST(StoredPositions, reject_damaged_text) {
  expect_strict_parser(text_of(Checkpoint{.connector = "file", .writer = "w", .topics = {"t"}, .position = ""}),
                       [](std::string_view text) { return parse_checkpoint(text).has_value(); });
  expect_strict_parser(text_of(FilePosition{.path = "/a",
                                            .files = {{.cursor = {UINT64_MAX, 2, UINT32_MAX, 4}}},
                                            .schemes = {{"/a", "/", "a-#", 1}},
                                            .modified_ns = -1}),
                       [](std::string_view text) { return parse_file_position(text).has_value(); });
  cdc::Position position{{.tables = {{.name = "t", .cursor = {"9"}}}}, {"1", "2", "3"}, "s", 5};
  expect_strict_parser(cdc::position_text(position), [](std::string_view text) { return cdc::parse_position(text).has_value(); });
  position.tables[0].generation = INT64_MAX;
  EXPECT_FALSE(cdc::parse_position(cdc::position_text(position)));
}

}  // namespace
}  // namespace weir::connect
