#include <gtest/gtest.h>

#include "weir/coordinator/group/modern/deadlines.h"
#include "weir/coordinator/group/modern/modern_group.h"
#include "weir/coordinator/group/modern/reconcile.h"
#include "weir/coordinator/group/modern/target.h"

namespace weir::coordinator::modern {
namespace {

using Units = std::vector<int>;
using Hold = MemberAssignment<int>;

struct Step {
  Units target;
  std::optional<Units> reported;
  Units taken;
  Units unsubscribed;
  bool subscription_changed = false;
};

Hold next(const Hold& member, int32_t epoch, const Step& step) {
  const auto is_subscribed = [&](int unit) { return !std::ranges::binary_search(step.unsubscribed, unit); };
  const auto is_owned_by_other = [&](int unit) { return std::ranges::binary_search(step.taken, unit); };
  return reconcile<int>(member, {.epoch = epoch,
                                 .target = step.target,
                                 .reported = step.reported ? &*step.reported : nullptr,
                                 .subscription_changed = step.subscription_changed,
                                 .is_subscribed = is_subscribed,
                                 .is_owned_by_other = is_owned_by_other});
}

Hold stable(int32_t epoch, const Units& owned) {
  Hold member{.epoch = epoch, .previous_epoch = epoch - 1};
  for (const int unit : owned) member.owned.push_back({unit, epoch});
  return member;
}

Units units(const std::vector<OwnedUnit<int>>& held) {
  Units all;
  for (const auto& one : held) all.push_back(one.unit);
  return all;
}

// Property: a member keeps revoked partitions and its old epoch until it confirms the revocation. Fails if it gets the new epoch
// first, because its commits would be rejected while it is still consuming.
TEST(Reconcile, revokes_before_advancing_the_epoch) {
  const Hold before = stable(5, {1, 2, 3});
  const Hold asked = next(before, 6, {.target = {1, 4}});
  EXPECT_EQ(asked.state, MemberState::kUnrevokedPartitions);
  EXPECT_EQ(asked.epoch, 5);
  EXPECT_EQ(units(asked.owned), Units({1}));
  EXPECT_EQ(units(asked.revoking), Units({2, 3}));
  EXPECT_EQ(next(asked, 6, {.target = {1, 4}, .reported = Units{1, 2}}), asked);
  const Hold done = next(asked, 6, {.target = {1, 4}, .reported = Units{1}});
  EXPECT_EQ(done.state, MemberState::kStable);
  EXPECT_EQ(done.epoch, 6);
  EXPECT_EQ(done.previous_epoch, 5);
  EXPECT_EQ(units(done.owned), Units({1, 4}));
  EXPECT_EQ(done.find(1)->assignment_epoch, 5);
  EXPECT_EQ(done.find(4)->assignment_epoch, 6);
}

// Property: a partition owned by another member is assigned only after it is released. Fails if a partition has two owners.
TEST(Reconcile, waits_for_unreleased_partitions) {
  const Hold waiting = next(stable(5, {}), 6, {.target = {1, 2}, .taken = {2}});
  EXPECT_EQ(waiting.state, MemberState::kUnreleasedPartitions);
  EXPECT_EQ(waiting.epoch, 6);
  EXPECT_EQ(units(waiting.owned), Units({1}));
  const Hold whole = next(waiting, 6, {.target = {1, 2}});
  EXPECT_EQ(whole.state, MemberState::kStable);
  EXPECT_EQ(units(whole.owned), Units({1, 2}));
}

// Property: a member that unsubscribes from a topic revokes its partitions even if the target is unchanged. Fails if it keeps
// them.
TEST(Reconcile, revokes_unsubscribed_partitions) {
  const Hold before = stable(5, {1, 2});
  EXPECT_EQ(next(before, 5, {.target = {1, 2}}), before);
  const Hold asked = next(before, 5, {.target = {1, 2}, .unsubscribed = {2}, .subscription_changed = true});
  EXPECT_EQ(asked.state, MemberState::kUnrevokedPartitions);
  EXPECT_EQ(units(asked.revoking), Units({2}));
  const Hold without =
      next(before, 5, {.target = {1, 2}, .reported = Units{1}, .unsubscribed = {2}, .subscription_changed = true});
  EXPECT_EQ(without.state, MemberState::kStable);
  EXPECT_EQ(units(without.owned), Units({1}));
}

// Property: each member with an expired deadline is reported once and never early. Fails if a heartbeat does not extend the
// session.
TEST(Deadlines, report_expired_members) {
  Deadlines deadlines;
  const MonoTime start{};
  deadlines.set("a", DeadlineKind::kHeartbeat, start + 10s);
  deadlines.set("b", DeadlineKind::kHeartbeat, start + 20s);
  deadlines.set("b", DeadlineKind::kRevoke, start + 5s);
  EXPECT_EQ(deadlines.next(), start + 5s);
  deadlines.cancel("b", DeadlineKind::kRevoke);
  deadlines.set("a", DeadlineKind::kHeartbeat, start + 15s);
  EXPECT_TRUE(deadlines.expired(start + 10s).empty());
  EXPECT_EQ(deadlines.next(), start + 15s);
  const auto late = deadlines.expired(start + 30s);
  ASSERT_EQ(late.size(), 2u);
  EXPECT_EQ(late[0].member, "a");
  deadlines.remove("a");
  deadlines.remove("b");
  EXPECT_TRUE(deadlines.expired(start + 99s).empty());
  EXPECT_EQ(deadlines.next(), kFarFuture);
}

// Property: target assignments are at least one interval apart. Fails if each of 1,000 joining members triggers a new one.
TEST(Target, respects_the_assignment_interval) {
  EXPECT_TRUE(may_assign(0, 1'000, 5));
  EXPECT_TRUE(may_assign(1'000, 0, 1));
  EXPECT_FALSE(may_assign(1'000, 1'000, 1'999));
  EXPECT_TRUE(may_assign(1'000, 1'000, 2'000));
}

}  // namespace
}  // namespace weir::coordinator::modern
