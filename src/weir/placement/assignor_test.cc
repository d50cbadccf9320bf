#include "weir/placement/assignor.h"

#include <algorithm>
#include <string>

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/placement/encoding.h"
#include "weir/placement/member_state.h"

namespace weir::placement {
namespace {

using NameList = std::vector<std::string>;

// Members that do what their placement says.
class Assign : public testing::Test {
 protected:
  void start(const std::string& name, Duration age = 0s) { members_.push_back({.name = name, .age = age}); }
  void crash(const std::string& name) {
    std::erase_if(members_, [&](const Member& one) { return one.name == name; });
  }
  Member& member(const std::string& name) { return *std::ranges::find(members_, name, &Member::name); }
  const Assignment& of(const std::string& workload) const { return placement_.workloads.at(workload); }

  void rebalance() {
    Decision decision = assign(units_, members_, placement_, standbys_);
    placement_ = std::move(decision.placement);
    expires_after_ = decision.expires_after;
    ++epoch_;
    for (Member& one : members_) {
      one.epoch = epoch_;
      one.claims = claims_of(one.name, placement_, units_);
    }
  }
  void obey(Member& one) {
    one.report.running.clear();
    one.report.standby.clear();
    for (const auto& [workload, claim] : one.claims) {
      if (one.report.declined.contains(workload)) continue;
      if (claim.role == Role::kOwner && of(workload).previous_owner.empty())
        one.report.running[workload] = sizes_[workload];
      else
        one.report.standby[workload] = true;
    }
  }
  // Returns false if the placement keeps changing.
  bool settle() {
    for (int round = 0, unchanged = 0; round < 200; ++round) {
      const Placement before = placement_;
      rebalance();
      for (Member& one : members_) obey(one);
      unchanged = before == placement_ ? unchanged + 1 : 0;
      if (unchanged == 2) return true;
    }
    return false;
  }
  size_t count_owned(const std::string& name) const {
    return static_cast<size_t>(
        std::ranges::count_if(units_, [&](const Unit& unit) { return of(unit.workloads[0]).owner == name; }));
  }
  void change_at_random(Prng& random, int step);
  void check_rules() const;

  std::vector<Unit> units_;
  std::vector<Member> members_;
  std::map<std::string, uint64_t> sizes_;
  int standbys_ = 1;
  Placement placement_;
  std::optional<Duration> expires_after_;
  uint64_t epoch_ = 0;
};

// Property: a restarted member loses its job to the standby. Fails if the emptiest member, or the former owner, gets it.
TEST_F(Assign, orphan_goes_to_its_standby) {
  for (const char* name : {"1", "2", "3"}) start(name);
  units_ = {{{"a"}}};
  ASSERT_TRUE(settle());
  const Assignment before = of("a");
  crash(before.owner);
  start(before.owner);
  rebalance();
  EXPECT_EQ(NameList{of("a").owner}, before.standbys);
  EXPECT_EQ(of("a").standbys.size(), 1U);
}

// Property: the newer claim wins. Fails if a member that returns from a pause takes its former job back.
TEST_F(Assign, returning_owner_loses) {
  start("1");
  start("2");
  units_ = {{{"a"}}};
  ASSERT_TRUE(settle());
  const Member paused = member("1");
  crash("1");
  rebalance();
  members_.push_back(paused);
  rebalance();
  EXPECT_EQ(of("a").owner, "2");
  EXPECT_EQ(of("a").previous_owner, "1");
}

// Property: a preferred member that returns from a pause gets its job back by a planned move. Fails if its outdated report makes
// it the owner at once.
TEST_F(Assign, returning_owner_waits_for_a_release) {
  start("1");
  start("2");
  units_ = {{.workloads = {"a"}, .preferred_member = "1"}};
  ASSERT_TRUE(settle());
  const Member paused = member("1");
  crash("1");
  ASSERT_TRUE(settle());
  members_.push_back(paused);
  rebalance();
  EXPECT_EQ(of("a"), (Assignment{.owner = "2", .standbys = {"1"}, .successor = "1"}));
}

// Property: a planned move has two steps. Fails if the owner changes before the successor has caught up with the whole unit.
TEST_F(Assign, planned_move) {
  start("1");
  start("2");
  standbys_ = 0;
  units_ = {{{"a", "b"}}};
  ASSERT_TRUE(settle());
  units_[0].preferred_member = "2";
  member("2").report.standby = {{"a", true}, {"b", false}};
  rebalance();
  EXPECT_EQ(of("a"), (Assignment{.owner = "1", .standbys = {"2"}, .successor = "2"}));
  member("2").report.standby["b"] = true;
  rebalance();
  EXPECT_EQ(of("a"), (Assignment{.owner = "2", .previous_owner = "1"}));
}

// Property: merged units run where most of their state is. Fails if the number of workloads decides.
TEST_F(Assign, merge) {
  start("1");
  start("2");
  units_ = {{{"a", "b"}}, {{"c"}}};
  sizes_ = {{"a", 10}, {"b", 10}, {"c", 100}};
  ASSERT_TRUE(settle());
  ASSERT_EQ(of("c").owner, "2");
  units_ = {{{"a", "b", "c", "d"}}};
  rebalance();
  EXPECT_EQ(of("a").owner, "2");
  EXPECT_EQ(of("a").previous_owner, "1");
  EXPECT_EQ(of("d").owner, "2");
}

// Property: the size of a dead member's state is remembered. Fails if it goes to the emptiest member although that is too small,
// or if a member without room gets or keeps a standby.
TEST_F(Assign, memory) {
  standbys_ = 0;
  for (const char* name : {"1", "2", "3"}) start(name);
  units_ = {{{"large"}}, {{"small"}}};
  sizes_ = {{"large", 1000}, {"small", 10}};
  ASSERT_TRUE(settle());
  member("2").report.free_memory_bytes = 500;
  member("3").report.free_memory_bytes = 100;
  crash("1");
  standbys_ = 1;
  ASSERT_TRUE(settle());
  EXPECT_EQ(of("large"), (Assignment{.owner = "2", .state_bytes = 1000}));
  EXPECT_EQ(of("small").standbys, NameList{"3"});
  member("3").report.free_memory_bytes = 0;
  rebalance();
  EXPECT_EQ(of("small").standbys, NameList{});
}

// Property: units move to a new member one at a time, and only after a minute. Fails if they move earlier, together, or never.
TEST_F(Assign, balances_gently) {
  start("1");
  for (const char* name : {"a", "b", "c", "d"}) units_.push_back({{name}});
  ASSERT_TRUE(settle());
  start("2", 20s);
  ASSERT_TRUE(settle());
  EXPECT_EQ(count_owned("2"), 0U);
  EXPECT_EQ(expires_after_, Duration(40s));
  member("2").age = 60s;
  rebalance();
  rebalance();
  EXPECT_EQ(count_owned("2"), 1U);
  ASSERT_TRUE(settle());
  EXPECT_EQ(count_owned("2"), 2U);
}

// Property: a leader with an older catalog keeps what others know. Fails if it drops the job, or keeps one that nobody knows.
TEST_F(Assign, leader_is_behind) {
  start("1");
  start("2");
  units_ = {{{"a"}}};
  ASSERT_TRUE(settle());
  EXPECT_EQ(assign({}, members_, {}, 1).placement, placement_);
  units_.clear();
  ASSERT_TRUE(settle());
  EXPECT_TRUE(placement_.workloads.empty());
}

void Assign::change_at_random(Prng& random, int step) {
  const std::string name = std::to_string(random.below(5));
  const bool is_running = std::ranges::find(members_, name, &Member::name) != members_.end();
  Unit* const unit = units_.empty() ? nullptr : &units_[random.below(units_.size())];
  const uint64_t kind = random.below(10);
  if (!is_running) {
    start(name, random.chance(50) ? 0s : 100s);
    member(name).report.has_mail = random.chance(40);
  } else if (kind == 0 && members_.size() > 1) {
    crash(name);
  } else if (kind == 1) {
    member(name).report.is_leaving = random.chance(50);
  } else if (kind == 2 && unit != nullptr) {
    member(name).report.declined.insert(unit->workloads[0]);
  } else if (kind == 3 && unit != nullptr) {
    unit->preferred_member = name;
  } else if (kind == 4 && unit != nullptr && unit != &units_.back()) {
    unit->workloads.insert(unit->workloads.end(), units_.back().workloads.begin(), units_.back().workloads.end());
    units_.pop_back();
  } else {
    const std::string workload = "w" + std::to_string(step);
    sizes_[workload] = random.below(1000);
    units_.push_back({.workloads = {workload},
                      .required_member = random.chance(10) ? name : "",
                      .needs_mail = random.chance(20),
                      .has_state = random.chance(80)});
  }
}

// For a settled placement.
void Assign::check_rules() const {
  const bool has_relay = std::ranges::any_of(members_, [](const Member& one) { return one.report.has_mail; });
  for (const Unit& unit : units_) {
    const Assignment& placed = of(unit.workloads[0]);
    EXPECT_EQ(placed.successor + placed.previous_owner, "");
    EXPECT_EQ(placed.owner.empty(), !placed.reason.empty());
    if (!unit.required_member.empty()) {
      EXPECT_EQ(placed.owner, std::ranges::count(placement_.members, unit.required_member) > 0 ? unit.required_member : "");
      EXPECT_EQ(placed.standbys, NameList{});
      continue;
    }
    NameList suitable;
    for (const Member& one : members_) {
      const bool lacks_relay = unit.needs_mail && has_relay && !one.report.has_mail;
      EXPECT_FALSE(lacks_relay && one.name == placed.owner);
      const bool has_declined =
          std::ranges::any_of(unit.workloads, [&](const auto& name) { return one.report.declined.contains(name); });
      if (!lacks_relay && !has_declined && !one.report.is_leaving) suitable.push_back(one.name);
    }
    ASSERT_NE(placed.owner, "");
    if (suitable.empty()) continue;
    if (std::ranges::count(suitable, unit.preferred_member) > 0) EXPECT_EQ(placed.owner, unit.preferred_member);
    EXPECT_EQ(std::erase(suitable, placed.owner), 1U);
    EXPECT_EQ(placed.standbys.size(), unit.has_state ? std::min(suitable.size(), static_cast<size_t>(standbys_)) : 0);
    for (const std::string& standby : placed.standbys) EXPECT_EQ(std::ranges::count(suitable, standby), 1);
  }
}

// Property: after any changes, units stay together, a second rebalance under another leader changes no owner although nobody has
// acted yet, and the group settles on a placement that meets all needs. Fails if an assignment wanders, or a rule is violated.
TEST_F(Assign, random_histories) {
  for (uint64_t seed = 1; seed <= 30 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Prng random(seed);
    units_.clear();
    members_.clear();
    standbys_ = static_cast<int>(seed % 3);
    for (int step = 0; step < 40 && !HasFailure(); ++step) {
      change_at_random(random, step);
      rebalance();
      const std::vector<Member> reversed(members_.rbegin(), members_.rend());
      const Placement again = assign(units_, reversed, {}, standbys_).placement;
      for (const Unit& unit : units_) {
        const Assignment& first = of(unit.workloads[0]);
        for (const std::string& workload : unit.workloads) {
          EXPECT_EQ(of(workload).owner, first.owner);
          EXPECT_EQ(of(workload).standbys, first.standbys);
          // Only a balancing move, which needs an owner that runs the unit, may follow.
          if (!first.owner.empty() && member(first.owner).report.running.empty())
            EXPECT_EQ(again.workloads.at(workload).owner, first.owner);
        }
      }
      if (random.chance(60)) {
        obey(members_[random.below(members_.size())]);
        continue;
      }
      ASSERT_TRUE(settle());
      check_rules();
    }
  }
}

// Property: both messages decode to what was encoded, also with fields of a later release appended, and no prefix decodes. Fails
// if a field is lost, or if truncated data is accepted.
TEST_F(Assign, encoding) {
  start("1", 5s);
  start("2");
  units_ = {{.workloads = {"a"}, .objects = {"v", "w"}, .preferred_member = "1", .needs_mail = true},
            {.workloads = {"b"}, .required_member = "3", .has_state = false}};
  sizes_["a"] = uint64_t{1} << 40;
  member("1").report.declined = {"b"};
  ASSERT_TRUE(settle());
  const MemberMetadata metadata{UINT64_MAX, member("1")};
  const MemberAssignment assignment{7, 8, placement_, units_};
  const std::string metadata_bytes(as_text(encode(metadata)));
  const std::string assignment_bytes(as_text(encode(assignment)));
  EXPECT_TRUE(decode_metadata(as_bytes(metadata_bytes + "later")).value() == metadata);
  EXPECT_TRUE(decode_assignment(as_bytes(assignment_bytes + "later")).value() == assignment);
  // Release 0.3.0 does not write the last byte.
  EXPECT_TRUE(decode_metadata(as_bytes(metadata_bytes).first(metadata_bytes.size() - 1)).value() == metadata);
  EXPECT_TRUE(decode_assignment(as_bytes(assignment_bytes).first(assignment_bytes.size() - 1)).value() == assignment);
  for (size_t size = 0; size + 1 < metadata_bytes.size(); ++size)
    EXPECT_FALSE(decode_metadata(as_bytes(metadata_bytes).first(size)));
  for (size_t size = 0; size + 1 < assignment_bytes.size(); ++size)
    EXPECT_FALSE(decode_assignment(as_bytes(assignment_bytes).first(size)));
  EXPECT_EQ(decode_assignment(as_bytes("\1\1" + assignment_bytes.substr(2))).error().code(), ErrorCode::kUnsupportedVersion);
}

// Property: growing state starts a rebalance only when it has doubled, and a change during a rebalance starts the next one. Fails
// if every report starts one, or if the change is lost.
TEST(MemberState, rebalances_only_when_needed) {
  MemberState state("1");
  const MonoTime start;
  const auto rebalance = [&](bool leaves_meanwhile) {
    const Member sent = state.begin_join(start);
    if (leaves_meanwhile) state.set_report({.is_leaving = true}, start);
    state.receive(state.lead({sent}, 1, 1, start), start);
  };
  state.set_units({{{"a"}}}, start);
  state.set_report({.running = {{"a", 100 << 20}}}, start);
  rebalance(false);
  state.set_report({.running = {{"a", 150 << 20}}}, start);
  EXPECT_FALSE(state.needs_rebalance(start + 60min));
  state.set_report({.running = {{"a", 200 << 20}}}, start);
  EXPECT_FALSE(state.needs_rebalance(start));
  EXPECT_TRUE(state.needs_rebalance(start + MemberState::kDeferralMin));
  rebalance(true);
  EXPECT_TRUE(state.needs_rebalance(start));
}

}  // namespace
}  // namespace weir::placement
