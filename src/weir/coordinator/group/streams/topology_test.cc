#include "weir/coordinator/group/streams/topology.h"

#include <gtest/gtest.h>

namespace weir::coordinator::streams {
namespace {

using Topics = std::map<std::string, int32_t>;

ConfiguredTopology plan_with(const Topology& topology, const Topics& topics) {
  return configure_topics(topology, [&](const std::string& name) -> std::optional<int32_t> {
    const auto found = topics.find(name);
    return found == topics.end() ? std::nullopt : std::optional(found->second);
  });
}

// Reads lines, repartitions by word, counts, and joins with a table.
Topology word_count() {
  Topology topology;
  Topology::Subtopology& split = topology.subtopologies.emplace_back();
  split.subtopology_id = "0";
  split.source_topics = {"lines"};
  split.repartition_sink_topics = {"app-words-repartition"};
  Topology::Subtopology& count = topology.subtopologies.emplace_back();
  count.subtopology_id = "1";
  count.source_topics = {"weights"};
  count.repartition_source_topics = {{.name = "app-words-repartition"}};
  count.state_changelog_topics = {{.name = "app-counts-changelog", .topic_configs = {{"cleanup.policy", "compact"}}}};
  return topology;
}

// Property: an internal topic gets one partition per task that writes it. Fails if a changelog or repartition topic has another
// count, which would leave tasks without a partition for their state.
TEST(Topology, sizes_internal_topics) {
  const ConfiguredTopology plan = plan_with(word_count(), {{"lines", 6}, {"weights", 3}});
  ASSERT_TRUE(plan.error);
  EXPECT_EQ(plan.error->status, Status::kMissingInternalTopics);
  ASSERT_EQ(plan.missing.size(), 2u);
  EXPECT_EQ(plan.partitions.at("app-words-repartition"), 6);
  EXPECT_EQ(plan.partitions.at("app-counts-changelog"), 6);
  EXPECT_EQ(plan.missing[1].configs.at("cleanup.policy"), "compact");
  const Topics all = {{"lines", 6}, {"weights", 3}, {"app-words-repartition", 6}, {"app-counts-changelog", 6}};
  const ConfiguredTopology ready = plan_with(word_count(), all);
  EXPECT_TRUE(ready.is_ready());
  EXPECT_EQ(ready.subtopologies.at("1").tasks, 6);
  EXPECT_TRUE(ready.subtopologies.at("1").is_stateful);
  EXPECT_FALSE(ready.subtopologies.at("0").is_stateful);
}

// Property: copartitioned topics get the partition count of the topic whose count is fixed. Fails if the repartition topic keeps
// its own count, which would send equal keys to different tasks.
TEST(Topology, copartitioned_topics_have_equal_partition_counts) {
  Topology topology = word_count();
  topology.subtopologies[1].copartition_groups = {{.source_topics = {0}, .repartition_source_topics = {0}}};
  EXPECT_EQ(plan_with(topology, {{"lines", 6}, {"weights", 3}}).partitions.at("app-words-repartition"), 3);
  topology.subtopologies[1].repartition_source_topics[0].partitions = 4;
  const ConfiguredTopology fixed = plan_with(topology, {{"lines", 6}, {"weights", 3}});
  ASSERT_TRUE(fixed.error);
  EXPECT_EQ(fixed.error->status, Status::kIncorrectlyPartitionedTopics);
  EXPECT_TRUE(fixed.missing.empty());
}

// Property: missing topics and conflicting partition counts are reported. Fails if the plan is ready despite them.
TEST(Topology, reports_missing_and_mismatched_topics) {
  const ConfiguredTopology without = plan_with(word_count(), {{"weights", 3}});
  ASSERT_TRUE(without.error);
  EXPECT_EQ(without.error->status, Status::kMissingSourceTopics);
  EXPECT_EQ(without.error->detail, "Source topics lines are missing.");
  const ConfiguredTopology other = plan_with(word_count(), {{"lines", 6}, {"weights", 3}, {"app-counts-changelog", 5}});
  ASSERT_TRUE(other.error);
  EXPECT_EQ(other.error->status, Status::kIncorrectlyPartitionedTopics);
  Topology loop;
  loop.subtopologies.push_back(
      {.subtopology_id = "0", .repartition_sink_topics = {"around"}, .repartition_source_topics = {{.name = "around"}}});
  EXPECT_EQ(plan_with(loop, {}).error->status, Status::kIncorrectlyPartitionedTopics);
  Topology far = word_count();
  far.subtopologies[1].copartition_groups = {{.source_topics = {7}}};
  EXPECT_EQ(plan_with(far, {{"lines", 6}, {"weights", 3}}).error->status, Status::kIncorrectlyPartitionedTopics);
}

}  // namespace
}  // namespace weir::coordinator::streams
