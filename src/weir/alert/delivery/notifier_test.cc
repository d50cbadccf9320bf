// Groups, the hourly limit and resolutions, in event time.
#include "weir/alert/delivery/notifier.h"

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"

namespace weir::alert {
namespace {

Definition shopper_with_policy(NotificationPolicy policy) {
  Definition definition = hesitant_shopper();
  definition.delay_us = definition.cooldown_us = 0;
  definition.notifications = {{Notification::Kind::kEmail, {{"to", "ops@shop.example"}, {"subject", "{{alert.title}}"}}}};
  definition.policy = std::move(policy);
  return definition;
}

// Each user from `first` on starts to match at `time`.
void add_hesitant_users(std::vector<ShopEvent>& events, int64_t first, int64_t count, double time) {
  for (int64_t i = 0; i < 3 * count; ++i) events.push_back({first + i / 3, "look", second(time)});
}

// Runs the events in epochs of `step` seconds and returns the messages as "subject/ID".
std::vector<std::string> policy_messages(const Definition& definition, const std::vector<ShopEvent>& events, int step,
                                         bool restarts) {
  auto alert = std::make_unique<AlertDataflow>(definition, std::vector{shop_source()});
  std::vector<std::string> sent;
  for (int time = step; time <= 7500; time += step) {
    std::vector<ShopEvent> some;
    for (const ShopEvent& event : events) {
      if (event.time >= second(time - step) && event.time < second(time)) some.push_back(event);
    }
    alert->change(0, shop_batch(some));
    settle(*alert, second(time), second(time));
    if (restarts) alert = restarted(*alert, definition);
    alert->on_durable(UINT64_MAX);
    while (const auto ref = alert->outbox().next()) {
      const Message message = alert->outbox().message(*ref);
      sent.push_back(message.subject + "/" + message.id);
      alert->outbox().record_attempt(*ref, {}, 0);
    }
  }
  return sent;
}

// The subjects, after checking that epochs and restarts change neither them nor the IDs.
std::multiset<std::string> policy_subjects(const Definition& definition, const std::vector<ShopEvent>& events) {
  const std::vector<std::string> sent = policy_messages(definition, events, 10, false);
  EXPECT_THAT(policy_messages(definition, events, 25, true), testing::UnorderedElementsAreArray(sent));
  EXPECT_THAT(policy_messages(definition, events, 1500, true), testing::UnorderedElementsAreArray(sent));
  std::multiset<std::string> subjects;
  for (const std::string& one : sent) subjects.insert(one.substr(0, one.find('/')));
  return subjects;
}

// Property: a storm sends the allowed messages and one summary that counts the rest, and the limit ends after an hour. Fails if a
// suppressed firing is not counted or is resolved, or if a restart resets the limit.
TEST(Notifier, storm_sends_one_summary) {
  std::vector<ShopEvent> events;
  add_hesitant_users(events, 1, 600, 0);
  add_hesitant_users(events, 1000, 2, 40);
  events.push_back({2, "buy", second(50)});
  events.push_back({3, "buy", second(50)});
  add_hesitant_users(events, 2000, 1, 3700);
  EXPECT_THAT(policy_subjects(shopper_with_policy({.sends_resolved = true, .hourly_limit = 2}), events),
              testing::UnorderedElementsAre("hesitant_shopper: user_id=1", "hesitant_shopper: user_id=2",
                                            "[RESOLVED] hesitant_shopper: user_id=2", "hesitant_shopper: 600 firings suppressed",
                                            "hesitant_shopper: user_id=2000"));
}

// Property: a group sends one message per wait, and one resolution when its last row is gone. Fails if a restart loses a queued
// firing, or if a row that disappears during the wait leaves its group open.
TEST(Notifier, group_resolves_with_its_last_row) {
  std::vector<ShopEvent> events;
  add_hesitant_users(events, 1, 2, 0);
  add_hesitant_users(events, 3, 1, 20);
  events.push_back({1, "buy", second(10)});
  add_hesitant_users(events, 4, 1, 40);
  for (const int64_t user : {2, 3, 4}) events.push_back({user, "buy", second(100) + user * kSecondUs});
  EXPECT_THAT(policy_subjects(shopper_with_policy({.sends_resolved = true, .group_wait_us = 30 * kSecondUs}), events),
              testing::UnorderedElementsAre("hesitant_shopper: 3 firings", "hesitant_shopper: user_id=4",
                                            "[RESOLVED] hesitant_shopper: 4 firings"));
}

// Property: an edit resolves exactly the firings whose rows the new query lacks. Fails if the replay resolves a row that it has
// not reached yet, or notifies one again.
TEST(Notifier, edit_keeps_open_firings) {
  const Definition definition = shopper_with_policy({.sends_resolved = true});
  std::vector<ShopEvent> events;
  add_hesitant_users(events, 1, 2, 0);
  AlertDataflow before(definition, {shop_source()});
  before.change(0, shop_batch(events));
  settle(before, second(100), second(100));
  ASSERT_EQ(deliver_all(before).size(), 2u);

  Definition edited = definition;
  edited.key = {1, 0};
  AlertDataflow next(edited, {shop_source()});
  next.inherit(before);
  const std::unique_ptr<AlertDataflow> after = restarted(next, edited);
  settle(*after, second(-10), second(101));
  EXPECT_THAT(deliver_all(*after), testing::IsEmpty());
  events.push_back({2, "buy", second(5)});
  after->change(0, shop_batch(events));
  settle(*after, second(102), second(102));
  ASSERT_EQ(deliver_all(*after).size(), 1u);
  EXPECT_EQ(after->firings(1).front().messages.front().subject, "[RESOLVED] hesitant_shopper: looks=3, user_id=2");
}

}  // namespace
}  // namespace weir::alert
