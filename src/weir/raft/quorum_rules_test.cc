// Targeted schedules for the Raft rules that random schedules rarely exercise.
#include <gtest/gtest.h>

#include "weir/raft/quorum_model_test.h"

namespace weir::raft {
namespace {

constexpr int kRuns = 60;                 // seeds for each rule
constexpr Duration kPollInterval = 50us;  // shorter than any message delay

QuorumModel::Settings settings_of(int seed, PlantedBugs planted) {
  return {.seed = static_cast<uint64_t>(seed),
          .nodes = 3,
          .initial_voters = model_voters({0, 1, 2}),
          .slow_sync_percent = 0,
          .planted = planted};
}

template <typename Condition>
bool run_until_true(QuorumModel& model, Duration most, Condition condition) {
  const MonoTime limit = model.now() + most;
  while (!condition()) {
    if (model.now() > limit || !model.violation().empty()) return false;
    model.run_until(model.now() + kPollInterval);
  }
  return true;
}

// The node that considers itself the leader of the latest epoch, or -1.
int latest_leader(const QuorumModel& model) {
  int leader = -1;
  for (int node = 0; node < model.nodes(); ++node) {
    if (!model.up(node) || model.core(node).role() != Role::kLeader) continue;
    if (leader < 0 || model.core(node).epoch() > model.core(leader).epoch()) leader = node;
  }
  return leader;
}

void cut_off(QuorumModel& model, int node, bool off) {
  for (int other = 0; other < model.nodes(); ++other) {
    if (other == node) continue;
    model.cut(node, other, off);
    model.cut(other, node, off);
  }
}

// A leader appends a record that is not replicated, and crashes. The next leader crashes just after its election. The first
// returns and replicates its old record to the third node. A majority now has the record, but the second node could still win and
// overwrite it.
std::string old_record_comes_back(int seed, PlantedBugs planted) {
  QuorumModel model(settings_of(seed, planted));
  if (!run_until_true(model, 20s, [&] { return model.serving_leader() >= 0; })) return model.violation();
  const int first = model.serving_leader();
  model.run_until(model.now() + 1s);
  cut_off(model, first, true);
  model.append(first);
  const Offset old_end = model.core(first).log().end();
  model.run_until(model.now() + 100ms);
  model.crash(first);
  const auto other_leads = [&] { return latest_leader(model) >= 0; };
  if (!run_until_true(model, 20s, other_leads)) return model.violation();
  const int second = latest_leader(model);
  const int third = 3 - first - second;
  cut_off(model, second, true);
  model.run_until(model.now() + 100ms);
  model.crash(second);
  cut_off(model, first, false);
  model.start(first);
  if (!run_until_true(model, 20s, [&] { return model.core(first).high_watermark() >= old_end; })) return model.violation();
  model.crash(first);
  model.crash(third);
  cut_off(model, second, false);
  model.start(second);
  model.start(third);
  (void)run_until_true(model, 20s, [&] { return model.serving_leader() >= 0; });
  return model.violation();
}

// Two nodes that cannot reach each other start elections. The third votes for one, crashes while writing the vote, and then gets
// the other's request.
std::string voter_forgets(int seed, PlantedBugs planted) {
  QuorumModel model(settings_of(seed, planted));
  model.cut(0, 1, true);
  model.cut(1, 0, true);
  bool crashed = false;
  model.on_moment = [&](int node, QuorumModel::Moment moment) {
    if (node != 2 || moment != QuorumModel::Moment::kSaves || crashed) return;
    crashed = true;
    model.after(Duration(1), [&] {
      model.crash(2);
      model.after(1ms, [&] { model.start(2); });
    });
  };
  if (!run_until_true(model, 20s, [&] { return latest_leader(model) >= 0; })) return model.violation();
  cut_off(model, latest_leader(model), true);
  model.run_until(model.now() + 5s);
  return model.violation();
}

// The first seed with a violation, or 0.
template <typename Schedule>
int first_violation(Schedule schedule, PlantedBugs planted) {
  for (int seed = 1; seed <= kRuns; ++seed) {
    if (!schedule(seed, planted).empty()) return seed;
  }
  return 0;
}

// Property: a record of an older epoch commits only together with one of the current epoch. Fails if replication to a majority is
// sufficient.
TEST(QuorumRules, an_old_record_commits_with_a_new_one) {
  EXPECT_EQ(first_violation(&old_record_comes_back, {}), 0);
  EXPECT_GT(first_violation(&old_record_comes_back, {.commit_old_epoch = true}), 0);
}

// Property: a vote is on disk before it is sent. Fails if a node can vote twice in one epoch across a crash.
TEST(QuorumRules, a_vote_survives_a_crash) {
  EXPECT_EQ(first_violation(&voter_forgets, {}), 0);
  EXPECT_GT(first_violation(&voter_forgets, {.vote_before_sync = true}), 0);
}

}  // namespace
}  // namespace weir::raft
