#include "weir/engine/table/table_caches.h"

#include <gtest/gtest.h>

#include "weir/engine/table/stable_range.h"

namespace weir::engine {
namespace {

// A step over rows with one column, which is their key.
streams::PlanPtr keyed_step(streams::PlanNode::Kind kind, std::vector<streams::PlanPtr> inputs, std::string name = "") {
  static const columnar::SchemaPtr schema = streams::source_schema({{"id", {columnar::TypeKind::kBigint}}});
  return std::make_shared<const streams::PlanNode>(
      streams::PlanNode{.kind = kind, .schema = schema, .inputs = std::move(inputs), .name = std::move(name), .key = {0}});
}

// Property: a cache has only the current rows, so it serves a table only if no step of the plan reads its records.
TEST(TableCaches, serve_only_reads_of_current_rows) {
  using enum streams::PlanNode::Kind;
  const streams::PlanPtr records = keyed_step(kSource, {}, "t");
  const streams::PlanPtr rows = keyed_step(kUpsert, {records});
  const std::pair<std::vector<streams::PlanPtr>, bool> cases[] = {
      {{rows}, true}, {{rows, rows}, true}, {{records}, false}, {{rows, records}, false}, {{records, rows}, false}};
  for (const auto& [inputs, is_cacheable] : cases) {
    const std::vector<TableRead> reads = table_reads_of(*keyed_step(kUnion, inputs));
    ASSERT_EQ(reads.size(), 1u);
    EXPECT_EQ(reads[0].name, "t");
    EXPECT_EQ(reads[0].is_cacheable, is_cacheable);
  }
}

// Property: only the named tables are replaced by their caches, and a shared step stays shared, so that it is computed once.
TEST(TableCaches, replace_their_tables_in_a_plan) {
  using enum streams::PlanNode::Kind;
  const streams::PlanPtr shared = keyed_step(
      kUnion, {keyed_step(kUpsert, {keyed_step(kSource, {}, "a")}), keyed_step(kUpsert, {keyed_step(kSource, {}, "b")})});
  const streams::PlanPtr plan = with_cached_tables(keyed_step(kUnion, {shared, shared}), {"a"});
  EXPECT_EQ(plan->inputs[0], plan->inputs[1]);
  EXPECT_EQ(plan->inputs[0]->inputs[0]->kind, kView);
  EXPECT_EQ(plan->inputs[0]->inputs[0]->name, "a");
  EXPECT_EQ(plan->inputs[0]->inputs[1]->kind, kUpsert);
  EXPECT_EQ(shared->inputs[0]->kind, kUpsert);  // a prepared statement keeps its plan
}

// Property: a cache stays valid only while its topic grows. Fails if it would keep the rows of deleted or truncated records.
TEST(TableCaches, continue_only_while_the_topic_grows) {
  const auto range = [](const char* id, std::vector<std::pair<int64_t, int64_t>> partitions) {
    StableRange made{.topic = std::make_shared<const client::Topic>(client::Topic{.id = Uuid::parse(id).value()})};
    for (const auto& [start, end] : partitions) {
      made.starts.emplace_back(start);
      made.ends.emplace_back(end);
    }
    return made;
  };
  const char* const id = "AAAAAAAAAAAAAAAAAAAABA";
  const StableRange earlier = range(id, {{0, 5}, {2, 7}});
  const std::tuple<const char*, StableRange, bool> cases[] = {
      {"unchanged", earlier, true},
      {"appended", range(id, {{0, 5}, {2, 9}}), true},
      {"records deleted", range(id, {{0, 5}, {3, 7}}), false},
      {"truncated", range(id, {{0, 9}, {2, 6}}), false},
      {"partition added", range(id, {{0, 5}, {2, 7}, {0, 0}}), false},
      {"recreated", range("AAAAAAAAAAAAAAAAAAAACA", {{0, 5}, {2, 7}}), false},
  };
  for (const auto& [change, later, expected] : cases) EXPECT_EQ(later.continues(earlier), expected) << change;
  EXPECT_FALSE(earlier.continues({}));
}

}  // namespace
}  // namespace weir::engine
