// Tests of editing an alert: the new definition inherits from the old one, is restarted, and reads the same records again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"

namespace weir::alert {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;
using testing::SizeIs;
using Events = std::vector<ShopEvent>;

const columnar::Type kCountType{columnar::TypeKind::kBigint};

// Matches users with at least `looks_min` looks and no purchase.
Definition with_looks(int64_t looks_min, int64_t delay_s = 0, int64_t cooldown_s = 0) {
  streams::PlanNode plan = *hesitant_plan();
  const auto enough =
      columnar::make_call(">=", {columnar::make_column(1, kCountType, "looks"), columnar::make_literal({kCountType, looks_min})});
  plan.condition = columnar::make_call("and", {enough.value(), plan.condition->operands()[1]}).value();
  Definition definition = hesitant_shopper();
  definition.plan = node(plan);
  definition.delay_us = delay_s * kSecondUs;
  definition.cooldown_us = cooldown_s * kSecondUs;
  return definition;
}

// Matches each event of a user whose ID is at least `user_min`.
Definition each_event(int64_t user_min) {
  Definition definition = with_looks(0);
  const auto user = columnar::make_column(0, kCountType, "user_id");
  definition.plan = node({.kind = streams::PlanNode::Kind::kMap,
                          .schema = std::make_shared<const columnar::Schema>(columnar::Schema{{{"user_id", kCountType}}}),
                          .inputs = {source_plan()},
                          .condition = columnar::make_call(">=", {user, columnar::make_literal({kCountType, user_min})}).value(),
                          .columns = {user}});
  return definition;
}

struct Edits {
  explicit Edits(const Definition& definition) : part(std::make_unique<AlertDataflow>(definition, std::vector{shop_source()})) {}

  // `count` events, a second apart.
  void add(int64_t user, const std::string& kind, int count = 1) {
    for (int i = 0; i < count; ++i) {
      log.push_back({user, kind, second(now++), 0, static_cast<int64_t>(log.size())});
      part->change(0, shop_batch({log.back()}));
      wait(0);
    }
  }
  void wait(double seconds) {
    now += seconds;
    settle(*part, second(now), second(now));
  }
  void replace(const Definition& definition) {
    AlertDataflow next(definition, {shop_source()});
    next.inherit(*part);
    part = restarted(next, definition);
  }
  // Replays the log with a restart after every record.
  void edit(const Definition& definition) {
    replace(definition);
    for (const ShopEvent& event : log) {
      part->change(0, shop_batch({event}));
      settle(*part, event.time, second(now));
      part = restarted(*part, definition);
    }
    wait(1);
  }
  std::string sent() {
    std::string users;
    for (const std::string& to : deliver_all(*part)) users += to.substr(0, to.find('@'));
    return users;
  }

  std::unique_ptr<AlertDataflow> part;
  Events log;
  double now = 0;
};

// Property: an edit sends the pending rows and those that only the new definition matches, each once, and keeps the history.
// Fails if a notified row is sent again, or if a row that has since been removed is sent.
TEST(AlertEdit, sends_what_is_pending_or_newly_matches) {
  Edits shop(with_looks(3));
  shop.add(1, "look", 5);
  EXPECT_EQ(shop.sent(), "1");
  shop.add(2, "look", 3);
  shop.add(3, "look", 2);
  shop.add(4, "look", 2);
  shop.add(4, "buy");
  const uint64_t pending = shop.part->firings(1).front().id;
  shop.edit(with_looks(2));
  EXPECT_EQ(shop.sent(), "23");
  EXPECT_THAT(shop.part->firings(10), SizeIs(3));
  EXPECT_EQ(shop.part->firing(pending)->state, Firing::State::kSent);

  shop.edit(with_looks(5));
  EXPECT_EQ(shop.sent(), "") << "user 1 appears later now, but is the same row";
  shop.add(2, "look", 2);
  EXPECT_EQ(shop.sent(), "2");
  EXPECT_THAT(shop.part->firings(10), SizeIs(4));
}

// Property: a second edit, before the first has read anything, keeps everything that the first inherited.
TEST(AlertEdit, twice_in_a_row) {
  Edits shop(with_looks(3));
  shop.add(1, "look", 5);
  shop.add(2, "look", 1);
  EXPECT_EQ(shop.sent(), "1");
  shop.replace(with_looks(1));
  shop.edit(with_looks(5));
  EXPECT_EQ(shop.sent(), "");
  shop.edit(with_looks(1));
  EXPECT_EQ(shop.sent(), "2");
}

// Property: cooldowns and delays continue across an edit. Fails if either restarts or is lost.
TEST(AlertEdit, keeps_cooldown_and_delay) {
  Edits shop(with_looks(3, 20, 100));
  shop.add(1, "look", 3);
  shop.wait(20);
  EXPECT_EQ(shop.sent(), "1");  // at 23
  shop.add(1, "buy");
  shop.add(2, "look", 3);  // at 27
  shop.wait(10);
  shop.edit(with_looks(3, 21, 100));
  shop.add(1, "return");
  shop.wait(47 - shop.now);
  EXPECT_EQ(shop.sent(), "");
  shop.wait(1);
  EXPECT_EQ(shop.sent(), "2");
  shop.wait(122 - shop.now);
  EXPECT_EQ(shop.sent(), "");
  shop.wait(1);
  EXPECT_EQ(shop.sent(), "1");
}

// Property: the same holds for append-only rows, even if the edit adds key columns. Fails if old firings are decoded with the new
// columns, or if records are notified again because their key changed.
TEST(AlertEdit, append_only_rows) {
  Edits shop(each_event(5));
  shop.add(7, "look", 2);
  shop.add(4, "look");
  EXPECT_EQ(shop.sent(), "77");
  shop.edit(each_event(3));
  EXPECT_EQ(shop.sent(), "4");
  shop.add(1, "buy");
  Definition wide = each_event(0);
  wide.plan = source_plan();
  wide.key = {1, 0};
  shop.edit(wide);
  EXPECT_EQ(shop.sent(), "1");
  shop.add(7, "look");
  EXPECT_EQ(shop.sent(), "7");
  const Firing oldest = shop.part->firing(shop.part->firings(10).back().id).value();
  EXPECT_THAT(oldest.row, SizeIs(1));
  EXPECT_THAT(oldest.topics, ElementsAre("shop.events"));
}

// Property: on an idle source the replay ends when all records are read. Fails when the new definition is silent until its
// watermark has advanced for as long as the source was idle.
TEST(AlertEdit, on_an_idle_source) {
  Edits shop(with_looks(3));
  shop.add(1, "look", 2);
  shop.wait(1000);
  shop.replace(with_looks(2));
  shop.part->change(0, shop_batch(shop.log));
  for (int i = 0; i < 8; ++i) settle(*shop.part, second(2 + i), second(shop.now + i));
  EXPECT_EQ(shop.sent(), "1");
}

// Property: the new definition may read a view, whose snapshot has no history.
TEST(AlertEdit, into_an_alert_over_a_view) {
  Edits shop(with_looks(3, 20));
  shop.add(1, "look", 3);
  shop.wait(20);
  EXPECT_EQ(shop.sent(), "1");
  shop.add(2, "look", 3);
  shop.wait(10);
  Definition definition = with_looks(3, 20);
  definition.plan = view_plan();
  shop.replace(definition);
  shop.part->change(0, view_batch({{1, 3}, {2, 3}, {3, 3}}));
  shop.wait(1);
  shop.wait(9);
  EXPECT_EQ(shop.sent(), "2");
  shop.wait(11);
  EXPECT_EQ(shop.sent(), "3");
  shop.part->change(0, view_batch({{1, 3, -1}}));
  shop.wait(1);
  shop.part->change(0, view_batch({{1, 3}}));
  shop.wait(1);
  shop.wait(20);
  EXPECT_EQ(shop.sent(), "1");
}

// Property: a pending webhook gets a corrected API key, and never the key of another receiver. Fails if headers are matched by
// their position in NOTIFY.
TEST(AlertEdit, keys_stay_with_their_receiver) {
  const auto calling = [](const std::string& url, const std::string& key) {
    Definition definition = with_looks(1);
    definition.notifications = {{Notification::Kind::kWebhook, {{"url", url}, {"header_key", key}}}};
    return definition;
  };
  Edits shop(calling("http://a.example/", "wrong"));
  const auto message = [&] { return shop.part->outbox().message(shop.part->outbox().next().value()); };
  shop.add(1, "look");
  shop.edit(calling("http://a.example/", "corrected"));
  EXPECT_THAT(message().headers, ElementsAre(Pair("key", "corrected")));
  shop.edit(calling("http://b.example/", "of b"));
  const Message moved = message();
  EXPECT_EQ(moved.to, "http://b.example/");
  EXPECT_THAT(moved.headers, ElementsAre(Pair("key", "of b")));
  EXPECT_THAT(shop.part->firings(1).front().messages.front().headers, IsEmpty());
}

}  // namespace
}  // namespace weir::alert
