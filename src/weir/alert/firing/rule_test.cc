#include "weir/alert/firing/rule.h"

#include <gtest/gtest.h>

#include "weir/base/prng.h"

namespace weir::alert {
namespace {

using Phase = KeyState::Phase;

constexpr KeyTimes kTimes{.delay_us = 20, .cooldown_us = 100};

// One key over time. Timers that expire before an event are processed first, as in AlertDataflow.
struct Key {
  KeyState state;
  std::vector<TimestampUs> fired;

  KeyAction at(TimestampUs now, KeyEvent event) {
    run_until(now - 1);
    const KeyStep next = step(state, event, now, kTimes);
    state = next.state;
    return next.action;
  }
  void run_until(TimestampUs now) {
    while (state.phase != Phase::kNone && state.expires_at <= now) {
      const KeyStep next = step(state, KeyEvent::kTimerExpired, state.expires_at, kTimes);
      if (next.action == KeyAction::kFire) fired.push_back(state.expires_at);
      state = next.state;
    }
  }
};

// Property: a persistent row fires once, DELAY after it appeared. Fails if more rows move the timer, or if a row that stays fires
// again.
TEST(Rule, a_persistent_row_fires_once) {
  Key key;
  EXPECT_EQ(key.at(10, KeyEvent::kRowAdded), KeyAction::kWait);
  EXPECT_EQ(key.at(25, KeyEvent::kRowAdded), KeyAction::kNothing);
  key.run_until(10'000);
  EXPECT_EQ(key.fired, std::vector<TimestampUs>{30});
  EXPECT_EQ(key.state, KeyState{}) << "a key without a timer has no state";
}

// Property: a row that is removed at the last moment does not fire. Fails if the timer is processed first.
TEST(Rule, a_row_removed_in_time_cancels) {
  Key key;
  key.at(10, KeyEvent::kRowAdded);
  EXPECT_EQ(key.at(30, KeyEvent::kRowsRemoved), KeyAction::kCancel);
  key.run_until(10'000);
  EXPECT_TRUE(key.fired.empty());
}

// Property: a row that returns during the cooldown and stays fires at its end. Fails if it is lost or fires immediately.
TEST(Rule, a_returning_row_waits_for_the_cooldown) {
  Key key;
  key.at(10, KeyEvent::kRowAdded);
  EXPECT_EQ(key.at(40, KeyEvent::kRowsRemoved), KeyAction::kNothing);
  EXPECT_EQ(key.at(50, KeyEvent::kRowAdded), KeyAction::kWait);
  EXPECT_EQ(key.at(60, KeyEvent::kRowsRemoved), KeyAction::kCancel);
  EXPECT_EQ(key.at(70, KeyEvent::kRowAdded), KeyAction::kWait);
  key.run_until(10'000);
  EXPECT_EQ(key.fired, (std::vector<TimestampUs>{30, 130}));
}

// Property: further rows of a key that has fired do not fire until the cooldown ends. Fails if each purchase sends another mail.
TEST(Rule, more_rows_during_the_cooldown_do_not_fire) {
  Key key;
  key.at(10, KeyEvent::kRowAdded);
  EXPECT_EQ(key.at(90, KeyEvent::kRowAdded), KeyAction::kNothing);
  EXPECT_EQ(key.at(200, KeyEvent::kRowAdded), KeyAction::kWait);
  key.run_until(10'000);
  EXPECT_EQ(key.fired, (std::vector<TimestampUs>{30, 220}));
}

// Property: for any sequence of events, two firings of a key are at least a cooldown apart. Fails if a canceled wait loses the
// cooldown in which it started.
TEST(Rule, random_events_keep_the_cooldown) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    Prng random(seed);
    Key key;
    bool is_present = false;
    for (TimestampUs now = 1; now < 3000; now += random.between(1, 40)) {
      is_present = !is_present || random.chance(30);
      key.at(now, is_present ? KeyEvent::kRowAdded : KeyEvent::kRowsRemoved);
    }
    for (size_t i = 1; i < key.fired.size(); ++i)
      EXPECT_GE(key.fired[i] - key.fired[i - 1], kTimes.cooldown_us) << "seed " << seed;
  }
}

}  // namespace
}  // namespace weir::alert
