// Compares an alert whose keys have several rows with a reference implementation, through restarts and edits.
#include <map>
#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"
#include "weir/base/prng.h"

namespace weir::alert {
namespace {

constexpr int64_t kHouseholds = 3;
constexpr int64_t kHouseholdSeconds = 600;

TimestampUs household_time(int64_t second) { return (1'774'700'000 + second) * kSecondUs; }

// The hesitant shoppers, with their household as the key.
Definition household_alert(int64_t delay_s, int64_t cooldown_s) {
  const columnar::Type bigint{columnar::TypeKind::kBigint};
  const auto user = columnar::make_column(0, bigint, "user_id");
  const auto household = columnar::make_call("%", {user, columnar::make_literal({bigint, kHouseholds})}).value();
  columnar::Schema schema = *hesitant_plan()->schema;
  schema.fields.push_back({"household", bigint});
  Definition definition = hesitant_shopper();
  definition.plan = node({.kind = streams::PlanNode::Kind::kMap,
                          .schema = std::make_shared<const columnar::Schema>(std::move(schema)),
                          .inputs = {hesitant_plan()},
                          .columns = {user, columnar::make_column(1, bigint, "looks"), household}});
  definition.key = {2};
  definition.row_key = std::vector<size_t>{0};
  definition.delay_us = delay_s * kSecondUs;
  definition.cooldown_us = cooldown_s * kSecondUs;
  return definition;
}

using HouseholdMail = std::tuple<int64_t, int64_t, TimestampUs>;  // user, looks, due

// Each second has one event.
std::vector<HouseholdMail> expected_household_mails(const Definition& definition, const std::vector<ShopEvent>& events) {
  std::map<int64_t, int64_t> looks;
  std::map<int64_t, int64_t> buys;
  std::map<int64_t, TimestampUs> quiet_until;
  std::map<TimestampUs, int64_t> waiting;  // users, by when their row appeared
  std::vector<HouseholdMail> mails;
  for (const ShopEvent& event : events) {
    const TimestampUs now = event.time + kSecondUs;
    const auto is_present = [&] { return looks[event.user] >= 3 && buys[event.user] == 0; };
    const bool was_present = is_present();
    (event.kind == "look" ? looks : buys)[event.user] += event.kind == "return" ? -1 : 1;
    if (!was_present && is_present()) waiting[now] = event.user;
    std::erase_if(waiting, [&](const auto& one) {
      const auto [since, user] = one;
      if (user == event.user && !is_present()) return true;
      if (now < since + definition.delay_us || now < quiet_until[user % kHouseholds]) return false;
      mails.emplace_back(user, looks[user], now);
      quiet_until[user % kHouseholds] = now + definition.cooldown_us;
      return true;
    });
  }
  return mails;
}

std::vector<HouseholdMail> household_mails(const Definition& definition, const std::vector<ShopEvent>& events, Prng& random) {
  auto alert = std::make_unique<AlertDataflow>(definition, std::vector{shop_source()});
  for (int64_t done = 0; done < kHouseholdSeconds;) {
    const int64_t until = std::min(done + random.between(1, 30), kHouseholdSeconds);
    while (random.chance(20)) {
      auto edited = std::make_unique<AlertDataflow>(definition, std::vector{shop_source()});
      edited->inherit(*alert);
      alert = std::move(edited);
      done = 0;
    }
    alert->change(0, shop_batch({events.begin() + done, events.begin() + until}));
    settle(*alert, household_time(until), household_time(until));
    if (random.chance(20)) alert = restarted(*alert, definition);
    done = until;
  }
  std::vector<HouseholdMail> mails;
  for (const Firing& firing : alert->firings(SIZE_MAX)) {
    if (firing.messages.empty()) continue;
    mails.emplace_back(std::get<int64_t>(firing.row[0].second.datum), std::get<int64_t>(firing.row[1].second.datum), firing.due);
  }
  return mails;
}

// Property: each row fires once with its own values, after its own delay and the cooldown of its key. Fails if a row inherits the
// delay of another, is lost in a cooldown, or fires again after an update or an edit.
TEST(KeyRows, each_row_fires_once) {
  for (uint64_t seed = 0; seed < 24; ++seed) {
    SCOPED_TRACE(seed);
    Prng random(seed);
    const int64_t delay_s = random.between(0, 2) * 10;
    Definition definition = household_alert(delay_s, random.between(0, 2) * 25);
    if (random.chance(50)) definition.row_key = std::vector<size_t>();
    std::vector<ShopEvent> events;
    for (int64_t second = 0; second < kHouseholdSeconds; ++second) {
      const char* const change = random.chance(50) ? "buy" : "return";
      events.push_back({random.between(1, 30), random.chance(75) ? "look" : change, household_time(second), 0, second});
    }
    const std::vector<HouseholdMail> expected = expected_household_mails(definition, events);
    EXPECT_GT(expected.size(), 10U);
    EXPECT_THAT(household_mails(definition, events, random), testing::UnorderedElementsAreArray(expected));
  }
}

}  // namespace
}  // namespace weir::alert
