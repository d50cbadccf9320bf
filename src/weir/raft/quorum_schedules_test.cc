// Quorums under random faults, in the model of quorum_model_test.h. A seed determines each schedule.
#include <gtest/gtest.h>

#include <fmt/format.h>

#include "weir/base/rounds_test.h"
#include "weir/raft/quorum_model_test.h"

namespace weir::raft {
namespace {

constexpr int kSeeds = 500;
constexpr Duration kFaults = 25s;
// Allows for the old leader's timeout and several split votes.
constexpr Duration kElected = 12s;

// Injects faults for `kFaults`. Afterwards a majority must recover on its own.
class Schedule {
 public:
  Schedule(uint64_t seed, PlantedBugs planted) : choice_(seed ^ 0xC0FFEE), model_(settings(seed, planted)) {
    model_.on_moment = [this](int node, QuorumModel::Moment moment) { react(node, moment); };
  }

  // Returns the violation, or an empty string.
  std::string run_faults() {
    write_on();
    fault();
    model_.run_until(MonoTime{} + kFaults);
    return model_.violation();
  }
  std::string run() {
    if (run_faults().empty()) recover();
    return model_.violation();
  }
  QuorumModel& model() { return model_; }

 private:
  QuorumModel::Settings settings(uint64_t seed, PlantedBugs planted) {
    QuorumModel::Settings settings;
    settings.seed = seed;
    settings.planted = planted;
    settings.nodes = static_cast<int>(choice_.between(3, 5));
    settings.auto_join = choice_.chance(50);
    settings.initial_voters = settings.auto_join ? model_voters({0}) : model_voters({0, 1, 2});
    settings.lost_percent = choice_.chance(50) ? 0 : static_cast<unsigned>(choice_.between(1, 15));
    settings.slow_sync_percent = static_cast<unsigned>(choice_.between(0, 40));
    return settings;
  }
  int any_node() { return static_cast<int>(choice_.below(static_cast<uint64_t>(model_.nodes()))); }
  Duration between(Duration least, Duration most) { return Duration(choice_.between(least.count(), most.count())); }

  void write_on() {
    for (int node = 0; node < model_.nodes(); ++node) model_.append(node);
    model_.after(between(20ms, 200ms), [this] { write_on(); });
  }

  void crash(int node) {
    if (!model_.up(node)) return;
    model_.crash(node);
    model_.after(choice_.chance(50) ? between(1ms, 50ms) : between(50ms, 4s), [this, node] { restart(node); });
  }
  void restart(int node) {
    if (!model_.up(node)) model_.start(node);
  }

  // Partitions the network into two sides, in both directions or only one.
  void part() {
    const bool one_way = choice_.chance(30);
    const uint64_t side = choice_.below(1ull << model_.nodes());
    for (int from = 0; from < model_.nodes(); ++from) {
      for (int to = 0; to < model_.nodes(); ++to) {
        const bool from_in = (side >> from & 1) != 0;
        const bool to_in = (side >> to & 1) != 0;
        model_.cut(from, to, one_way ? from_in && !to_in : from_in != to_in);
      }
    }
    model_.after(between(200ms, 5s), [this] { join_again(); });
  }
  void join_again() {
    for (int from = 0; from < model_.nodes(); ++from) {
      for (int to = 0; to < model_.nodes(); ++to) model_.cut(from, to, false);
    }
  }

  void fault() {
    if (calm_) return;
    const int leader = model_.serving_leader();
    const int node = leader >= 0 && choice_.chance(50) ? leader : any_node();
    switch (choice_.below(6)) {
      case 0:
      case 1: crash(node); break;
      case 2: part(); break;
      case 3: model_.load_snapshot(node); break;
      case 4: change_voters(); break;
      default:
        if (model_.up(node) && choice_.chance(30)) {
          model_.leave(node);
          model_.after(between(100ms, 1s), [this, node] { crash(node); });
        }
        break;
    }
    model_.after(between(100ms, 2s), [this] { fault(); });
  }
  void change_voters() {
    const int leader = model_.serving_leader();
    if (leader < 0) return;
    // Send two changes together; the second must wait.
    for (int i = 0; i < 2; ++i) {
      const int voter = any_node();
      const bool there = model_.core(leader).log().voters().find(model_voter(voter).id) != nullptr;
      model_.request_voter_change(leader, there ? VoterRequest::Kind::kRemove : VoterRequest::Kind::kAdd, voter);
    }
  }

  // Injects crashes and partitions right after votes, voter changes and commits.
  void react(int node, QuorumModel::Moment moment) {
    if (calm_) return;
    const bool names_voters = moment == QuorumModel::Moment::kNamesVoters;
    if (!choice_.chance(names_voters ? 50 : 3)) return;
    model_.after(between(0ms, names_voters ? 40ms : 5ms), [this, node] {
      if (!calm_) choice_.chance(60) ? crash(node) : part();
    });
  }

  void recover() {
    calm_ = true;
    model_.heal();
    // One voter may stay down if the others are a majority of every voter set in use.
    const int away = choice_.chance(50) ? any_node() : -1;
    bool spared = true;
    for (int node = 0; node < model_.nodes(); ++node) {
      if (node != away && !model_.up(node)) model_.start(node);
    }
    for (int node = 0; node < model_.nodes(); ++node) {
      if (model_.up(node)) spared = spared && model_.core(node).log().voters().size() >= 3;
    }
    if (away >= 0 && spared) {
      model_.crash(away);
    } else if (away >= 0) {
      restart(away);
    }
    const MonoTime healed = model_.now();
    // Scheduled restarts still happen, and a node that was shutting down is restarted.
    while (!recovered() && model_.violation().empty()) {
      if (model_.now() - healed > kElected) return model_.checker().fail("a healthy majority did not agree on a leader in time");
      model_.run_until(model_.now() + 50ms);
    }
  }
  // Whether a leader commits, and every running node follows it and is close to its high watermark.
  bool recovered() {
    const int leader = model_.serving_leader();
    if (leader < 0) return false;
    for (int node = 0; node < model_.nodes(); ++node) {
      if (!model_.up(node)) continue;
      const Core& core = model_.core(node);
      if (core.epoch() != model_.core(leader).epoch() || core.leader() != model_.core(leader).leader()) return false;
      if (core.high_watermark() + 20 < model_.core(leader).high_watermark()) return false;
    }
    return true;
  }

  Prng choice_;
  QuorumModel model_;
  bool calm_ = false;
};

int seed_that_finds(PlantedBugs planted) {
  for (int seed = 1; seed <= kSeeds; ++seed) {
    if (!Schedule(static_cast<uint64_t>(seed), planted).run_faults().empty()) return seed;
  }
  return -1;
}

// Property: under message loss, delays, crashes that lose unsynced data, partitions and voter changes, an epoch has one leader,
// logs with the same offset and epoch match, every leader has all committed records, committed records never change, and a
// healthy majority soon elects a leader. Fails if the core violates Raft's safety or liveness.
TEST(QuorumSchedules, preserve_committed_records) {
  size_t leaders = 0;
  size_t committed = 0;
  const uint64_t seeds = rounds(kSeeds);
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    Schedule schedule(seed, {});
    ASSERT_EQ(schedule.run(), "") << "seed " << seed;
    leaders += schedule.model().checker().leaders();
    committed += schedule.model().checker().committed_batches();
  }
  // The schedules are useful only if they contain many elections and commits.
  EXPECT_GT(leaders, 4 * seeds);
  EXPECT_GT(committed, 50 * seeds);
}

// Property: the schedules detect the removal of each of these rules. Fails if 500 seeds miss one. quorum_rules_test.cc covers the
// other rules.
TEST(QuorumSchedules, find_each_planted_bug) {
  EXPECT_GT(seed_that_finds({.concurrent_voter_changes = true}), 0);
  EXPECT_GT(seed_that_finds({.leader_counts_unsynced = true}), 0);
  EXPECT_GT(seed_that_finds({.add_two_voters_at_once = true}), 0);
}

}  // namespace
}  // namespace weir::raft
