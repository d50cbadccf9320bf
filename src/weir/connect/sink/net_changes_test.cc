#include "weir/connect/sink/net_changes.h"

#include <gtest/gtest.h>

#include "weir/connect/sink/batch_codec.h"
#include "weir/connect/sink/weighted_rows_test.h"

namespace weir::connect {
namespace {

// Property: a connector gets each key once, or without a key each row once with its number of copies (SinkConnector::write()).
// Fails if the limit of a batch separates the two halves of an update, so that the deletion could follow the insertion.
TEST(NetChanges, write_each_key_once) {
  const std::tuple<bool, std::vector<WeightedRow>, const char*> cases[] = {
      {true, {{1, 7, "a"}, {-1, 7, "a"}}, ""},
      {true, {{-1, 7, "a"}, {1, 7, "b"}, {-1, 7, "b"}, {1, 7, "c"}}, "+1 7 c;"},
      {true, {{-1, 7, "b"}, {1, 7, "a"}}, "+1 7 a;"},
      {true, {{-1, 7, "a"}, {1, 7, "b"}, {-1, 7, "b"}, {1, 8, nullptr}}, "-1 7 a;+1 8 NULL;"},
      {false, {{2, 7, "a"}, {-3, 7, "b"}, {1, 7, "a"}}, "+3 7 a;-3 7 b;"},
  };
  for (const auto& [has_key, rows, expected] : cases) {
    const columnar::Batch delta = weighted_batch(rows);
    const SinkRows layout{.schema = delta.schema, .key = has_key ? std::optional(std::vector<size_t>{0}) : std::nullopt};
    NetChanges changes("changes", layout);
    changes.add(delta, 0);
    std::string written;
    for (size_t i = 0; i < rows.size(); ++i) written += weighted_text(changes.take(1));
    EXPECT_EQ(written, expected);
  }
}

// Property: with states, a batch has the changes of one state, and those of different states do not cancel out.
TEST(NetChanges, keep_states_apart) {
  const SinkRows layout{.schema = weighted_batch({}).schema, .key = std::vector<size_t>{0}, .has_states = true};
  NetChanges changes("changes", layout);
  changes.add(weighted_batch({{1, 7, "a"}}), 255);
  changes.add(weighted_batch({{-1, 7, "a"}}), 256);
  for (const char* expected : {"+1 7 a;", "-1 7 a;", ""}) EXPECT_EQ(weighted_text(changes.take(SIZE_MAX)), expected);
}

// Property: a stored batch keeps its weights, and tells NULL from an empty string.
TEST(SinkBatchCodec, restores_a_batch) {
  const std::pair<std::vector<WeightedRow>, const char*> cases[] = {
      {{}, ""}, {{{1, 7, "a"}}, "+1 7 a;"}, {{{-2, 7, nullptr}, {1, 8, ""}, {3, 9, "b"}}, "-2 7 NULL;+1 8 ;+3 9 b;"}};
  for (const auto& [rows, expected] : cases) {
    const columnar::Batch batch = weighted_batch(rows);
    std::string bytes;
    append_batch(bytes, batch);
    EXPECT_EQ(weighted_text(read_batch(bytes, batch.schema)), expected);
  }
}

}  // namespace
}  // namespace weir::connect
