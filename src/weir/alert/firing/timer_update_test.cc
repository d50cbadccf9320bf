#include "weir/alert/firing/timer_update.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"

namespace weir::alert {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr double kDaySeconds = 86'400;

class TimerUpdateTest : public testing::Test {
 protected:
  // Continues the alert as StateConverter does.
  void edit(double delay_seconds, double cooldown_seconds) {
    const streams::TableConversion convert = TimerUpdate::metadata_conversion(definition_);
    definition_.delay_us = second(delay_seconds) - second(0);
    definition_.cooldown_us = second(cooldown_seconds) - second(0);
    auto next = std::make_unique<AlertDataflow>(definition_, std::vector{shop_source()});
    for (size_t i = 0; i < next->tables().size(); ++i) {
      streams::Table& into = *next->tables()[i];
      alert_->tables()[i]->scan_all([&](std::string_view key, std::string_view row) {
        if (into.name() == "notes") return convert(key, row, into).has_value();
        into.put(key, row);
        return true;
      });
    }
    next->on_restored();
    alert_ = std::move(next);
  }

  void add(int64_t user, const std::vector<std::string>& kinds, double at) {
    for (const std::string& kind : kinds) (void)alert_->change(0, shop_batch({{user, kind, second(at), 0, offset_++}}));
  }
  void look(int64_t user, double at) { add(user, {"look", "look", "look"}, at); }

  std::vector<std::string> sent_until(double seconds) {
    settle(*alert_, second(seconds), second(seconds), ++epoch_);
    return deliver_all(*alert_);
  }

  Definition definition_ = hesitant_shopper();
  std::unique_ptr<AlertDataflow> alert_ = std::make_unique<AlertDataflow>(definition_, std::vector{shop_source()});
  int64_t offset_ = 0;
  uint64_t epoch_ = 0;
};

// Property: a waiting row keeps the time at which it appeared.
TEST_F(TimerUpdateTest, a_longer_delay_counts_from_the_appearance) {
  look(1, 0);
  EXPECT_THAT(sent_until(10), IsEmpty());
  edit(100, 60);
  EXPECT_THAT(sent_until(100), IsEmpty());
  EXPECT_THAT(sent_until(101), ElementsAre("1@shop.example"));
}

// Fails if the firing becomes due at the last tick, which is two days old, and is therefore missed.
TEST_F(TimerUpdateTest, a_delay_that_has_now_expired_fires_at_the_edit) {
  edit(7 * kDaySeconds, 60);
  look(1, 0);
  EXPECT_THAT(sent_until(2), IsEmpty());
  EXPECT_THAT(sent_until(2 * kDaySeconds), IsEmpty());
  edit(20, 60);
  // After a start, the sources report the time of their last record.
  settle(*alert_, second(2), second(2 * kDaySeconds + 1), ++epoch_);
  EXPECT_THAT(sent_until(2 * kDaySeconds + 2), ElementsAre("1@shop.example"));
}

// Property: a longer cooldown also applies to a key whose cooldown had ended, and so had no timer.
TEST_F(TimerUpdateTest, a_longer_cooldown_counts_from_the_last_firing) {
  look(1, 0);
  EXPECT_THAT(sent_until(200), ElementsAre("1@shop.example"));
  edit(20, 1000);
  add(1, {"buy"}, 210);
  add(1, {"return"}, 220);
  EXPECT_THAT(sent_until(1020), IsEmpty());
  EXPECT_THAT(sent_until(1021), ElementsAre("1@shop.example"));
}

// Fails if the second edit takes the stored timers for those of the first, which never ran.
TEST_F(TimerUpdateTest, two_edits_without_an_epoch_between_them) {
  look(1, 0);
  add(1, {"buy"}, 25);
  add(1, {"return"}, 27);
  EXPECT_THAT(sent_until(30), ElementsAre("1@shop.example"));
  edit(20, 5000);
  edit(20, 40);
  EXPECT_THAT(sent_until(60), IsEmpty());
  EXPECT_THAT(sent_until(61), ElementsAre("1@shop.example"));
}

}  // namespace
}  // namespace weir::alert
