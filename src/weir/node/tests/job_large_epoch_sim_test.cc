// Tests an epoch that is larger than memory, with the log in a topic.
#include "weir/node/tests/job_replica_fixture_test.h"

namespace weir::streams::fixture {
namespace {

constexpr size_t kLargeEpochSide = 100;  // the view pairs this many rows with each other
constexpr uint64_t kLargeEpochMemory = 8 << 20;

JobProcess& add_pairs_job(JobReplicas& at) {
  const SourceDefinition source{
      .name = "events", .topic = "shop", .schema = source_schema({{"note", {TypeKind::kText}}}), .declared = 1};
  const PlanPtr events = named_leaf(PlanNode::Kind::kSource, source.schema, "events");
  const PlanPtr notes = map(events, nullptr, {column(events, 0)});
  const PlanPtr pairs = join(notes, notes, {}, false, false);
  const PlanPtr input = named_leaf(PlanNode::Kind::kView, pairs->schema, "pairs");
  return at.add_views(source,
                      {{"pairs", pairs, {}}, {"firsts", group(input, {column(input, 0)}, {aggregate("count", nullptr)}), {0}}},
                      {.memory_max = kLargeEpochMemory, .spill_max = UINT64_MAX});
}

void produce_notes(JobReplicas& at) {
  std::vector<std::string> values;
  for (size_t i = 0; i < kLargeEpochSide; ++i) values.push_back(fmt::format(R"({{"note":"{:0300}"}})", i));
  at.produce(values);
}

bool has_all_pairs(const JobProcess& process) {
  const size_t firsts = process.view(1).pin()->summary().rows;
  EXPECT_TRUE(firsts == 0 || firsts == kLargeEpochSide) << firsts;
  EXPECT_EQ(process.view(0).rows(), firsts * kLargeEpochSide);
  EXPECT_EQ(SnapshotCursor(process.view(0).pin(), {}).next(1)->rows > 0, firsts > 0);
  return firsts > 0 || testing::Test::HasFailure();
}

// Property: each owner is killed one spill later than the one before, and every process shows all rows or none. Fails if a
// follower applies the parts of an epoch that has not ended, or shows them one by one.
TEST(JobLargeEpochSim, is_atomic_across_takeovers) {
  JobReplicas at;
  JobProcess* owner = &at.own(add_pairs_job(at));
  JobProcess& reader = at.follow(add_pairs_job(at));
  produce_notes(at);
  int kills = 0;
  while (!has_all_pairs(reader)) {
    JobProcess& standby = at.follow(add_pairs_job(at));
    uint64_t bytes = 0;
    int spills = 0;
    ++kills;
    ASSERT_TRUE(at.wait([&] {
      const uint64_t spilled = owner->job->status().spilled_bytes;
      if (std::exchange(bytes, spilled) != spilled) ++spills;
      return has_all_pairs(reader) || owner->outcome || (!has_all_pairs(*owner) && spills == kills);
    }));
    ASSERT_FALSE(owner->outcome) << owner->outcome->error().describe();
    at.kill(*owner);
    owner = &at.promote(standby);
  }
  EXPECT_GT(kills, 2);
  EXPECT_TRUE(has_all_pairs(*owner));
  for (const Values& row : read_rows(reader.view(1))) EXPECT_EQ(text_of(row[1]), std::to_string(kLargeEpochSide));
  EXPECT_LT(reader.job->status().state_bytes, kLargeEpochMemory);
}

}  // namespace
}  // namespace weir::streams::fixture
