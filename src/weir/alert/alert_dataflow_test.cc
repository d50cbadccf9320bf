#include "weir/alert/alert_dataflow.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"

namespace weir::alert {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using State = Firing::State;

constexpr TimestampUs kBegin = 1'774'700'000 * kSecondUs;
TimestampUs after(double seconds) { return kBegin + static_cast<TimestampUs>(seconds * kSecondUs); }

const std::vector<ShopEvent> kThreeLooks = {
    {7, "look", after(0.2), 0, 10}, {7, "look", after(1.5), 1, 3}, {7, "look", after(2.5), 0, 11}};

State state_of(const AlertDataflow& part) {
  const std::vector<Firing> firings = part.firings(10);
  EXPECT_THAT(firings, SizeIs(1));
  return firings.empty() ? State::kCancelled : firings.front().state;
}

// Property: a row that exists for DELAY of event time produces one message, which is released once its epoch is durable. Fails if
// the wall clock decides, or if a crash could undo a firing that was already sent.
TEST(AlertDataflow, sends_after_the_delay_once_durable) {
  AlertDataflow part(hesitant_shopper(), {shop_source()});
  part.change(0, shop_batch(kThreeLooks));
  settle(part, after(22.9), after(23), 1);
  EXPECT_EQ(state_of(part), State::kWaiting);
  EXPECT_FALSE(part.has_unsynced_output());
  settle(part, after(23), after(24), 2);
  EXPECT_EQ(state_of(part), State::kPending);
  EXPECT_TRUE(part.has_unsynced_output());
  EXPECT_FALSE(part.outbox().next());
  part.on_durable(1);
  EXPECT_FALSE(part.outbox().next());
  part.on_durable(2);
  EXPECT_FALSE(part.has_unsynced_output());

  const auto ref = part.outbox().next();
  ASSERT_TRUE(ref);
  EXPECT_FALSE(part.outbox().next());
  EXPECT_EQ(part.outbox().message(*ref).to, "7@shop.example");
  EXPECT_FALSE(part.needs_epoch(after(24)));
  EXPECT_TRUE(part.outbox().record_attempt(*ref, {}, after(25)));
  EXPECT_TRUE(part.needs_epoch(after(24))) << "the acknowledgement must be stored";

  const Firing listed = part.firings(10).at(0);
  EXPECT_THAT(listed.evidence, IsEmpty()) << "a list has no details";
  const Firing firing = part.firing(listed.id).value();
  EXPECT_EQ(firing.alert, "hesitant_shopper");
  EXPECT_EQ(firing.state, State::kSent);
  EXPECT_EQ(firing.appeared, after(3));
  EXPECT_EQ(firing.due, after(23));
  EXPECT_EQ(firing.attempts, 1u);
  EXPECT_EQ(text_of(firing.row.at(1).second), "3");
  EXPECT_THAT(firing.messages, SizeIs(1));
  EXPECT_FALSE(part.firing(firing.id + 1));
  std::vector<int64_t> offsets;
  for (const Evidence& record : firing.evidence) offsets.push_back(record.offset.value());
  EXPECT_THAT(offsets, ElementsAre(10, 3, 11));
}

// Property: a row that is removed in time sends nothing, even if the record arrives late from a lagging partition. Fails if the
// timer expires before event time has passed in all partitions.
TEST(AlertDataflow, a_purchase_in_time_cancels) {
  AlertDataflow part(hesitant_shopper(), {shop_source()});
  part.change(0, shop_batch(kThreeLooks));
  settle(part, after(10), after(60));
  part.change(0, shop_batch({{7, "buy", after(22.9), 2, 1}}));
  settle(part, after(100), after(100));
  EXPECT_EQ(state_of(part), State::kCancelled);
  EXPECT_FALSE(part.has_unsynced_output());
}

// Property: a firing that is long overdue, or that the previous definition covered, is listed but not sent.
TEST(AlertDataflow, replays_send_nothing) {
  AlertDataflow late(hesitant_shopper(), {shop_source()});
  late.change(0, shop_batch(kThreeLooks));
  settle(late, after(30), after(3624));
  EXPECT_EQ(state_of(late), State::kMissed);
  EXPECT_FALSE(late.has_unsynced_output());

  Definition successor = hesitant_shopper();
  successor.notify_from_us = after(24);
  AlertDataflow next(successor, {shop_source()});
  next.change(0, shop_batch(kThreeLooks));
  settle(next, after(30), after(31));
  EXPECT_EQ(state_of(next), State::kMissed);
  EXPECT_FALSE(next.has_unsynced_output());
}

// Property: an alert without GROUP BY fires for each record, at most once per key and cooldown.
TEST(AlertDataflow, append_only_rows) {
  Definition definition = hesitant_shopper();
  definition.plan = source_plan();
  definition.delay_us = 0;
  AlertDataflow part(definition, {shop_source()});
  part.change(
      0,
      shop_batch(
          {{1, "look", after(0), 0, 0}, {1, "buy", after(0.5), 0, 1}, {2, "look", after(1), 0, 2}, {1, "buy", after(62), 0, 3}}));
  settle(part, after(70), after(70));
  std::vector<std::pair<std::string, TimestampUs>> notified;
  for (const Firing& firing : part.firings(10)) notified.emplace_back(text_of(firing.row.at(0).second), firing.appeared - kBegin);
  EXPECT_THAT(notified, ElementsAre(std::pair("1", 63 * kSecondUs), std::pair("2", 2 * kSecondUs), std::pair("1", kSecondUs)));
}

// Property: rows that WHERE excludes are neither deferred nor used as evidence. Fails if a selective alert stores all events.
TEST(AlertDataflow, ignores_filtered_rows) {
  const columnar::Type text{columnar::TypeKind::kText};
  const auto kind = columnar::make_column(1, text, "kind");
  const auto is_look = columnar::make_call("=", {kind, columnar::make_literal({text, std::string("look")})}).value();
  const auto user = columnar::make_column(0, {columnar::TypeKind::kBigint}, "user_id");
  Definition definition = hesitant_shopper();
  definition.plan = node({.kind = streams::PlanNode::Kind::kMap,
                          .schema = std::make_shared<const columnar::Schema>(columnar::Schema{{{"user_id", user->type()}}}),
                          .inputs = {source_plan()},
                          .condition = is_look,
                          .columns = {user}});
  definition.delay_us = 0;
  AlertDataflow part(definition, {shop_source()});
  part.change(0, shop_batch({{1, "buy", after(0.1), 0, 5}, {1, "look", after(0.2), 0, 6}, {2, "buy", after(9), 0, 7}}));
  settle(part, after(1), after(1));
  EXPECT_FALSE(part.needs_epoch(after(0))) << "no row is deferred";
  const std::vector<Firing> firings = part.firings(10);
  ASSERT_THAT(firings, SizeIs(1));
  const std::vector<Evidence> evidence = part.firing(firings.front().id)->evidence;
  ASSERT_THAT(evidence, SizeIs(1));
  EXPECT_EQ(evidence.front().offset, Offset(6));
}

// Property: one rejected message fails the firing with its reason, and the other messages are still sent.
TEST(AlertDataflow, a_rejected_message_is_listed_with_its_reason) {
  Definition definition = hesitant_shopper();
  definition.notifications.push_back({Notification::Kind::kWebhook, {{"url", "http://shop.example/"}, {"header_x_key", "old"}}});
  AlertDataflow part(definition, {shop_source()});
  part.change(0, shop_batch(kThreeLooks));
  settle(part, after(30), after(31));
  part.on_durable(1);
  const auto mail = part.outbox().next();
  const auto webhook = part.outbox().next();
  ASSERT_TRUE(mail && webhook);
  EXPECT_TRUE(
      part.outbox().record_attempt(*mail, {.kind = SendOutcome::Kind::kRejected, .reason = "550 no such user"}, after(32)));
  EXPECT_EQ(part.outbox().message(*webhook).headers.size(), 1u);
  EXPECT_FALSE(part.outbox().record_attempt(*webhook, {.kind = SendOutcome::Kind::kRetry, .reason = "503"}, after(33)));
  EXPECT_TRUE(part.outbox().record_attempt(*webhook, {}, after(34)));
  const Firing firing = part.firings(1).at(0);
  EXPECT_EQ(firing.state, State::kFailed);
  EXPECT_EQ(firing.attempts, 2u) << "the maximum over its messages";
  EXPECT_EQ(firing.last_error, "550 no such user");
  EXPECT_THAT(firing.messages.at(1).headers, IsEmpty()) << "they may hold a password";
}

// Property: a message that cannot be sent for a day fails with the last error, unless that is a sending limit.
TEST(AlertDataflow, gives_up_after_a_day) {
  AlertDataflow part(hesitant_shopper(), {shop_source()});
  part.change(0, shop_batch(kThreeLooks));
  settle(part, after(30), after(31));
  part.on_durable(1);
  const auto ref = part.outbox().next();
  ASSERT_TRUE(ref);
  const SendOutcome away{.kind = SendOutcome::Kind::kRetry, .reason = "connection refused", .scope = FailureScope::kServer};
  EXPECT_FALSE(part.outbox().record_attempt(*ref, away, after(86'400)));
  const SendOutcome limit{.kind = SendOutcome::Kind::kRetry, .retry_time = kSendingLimitRetryTime};
  EXPECT_FALSE(part.outbox().record_attempt(*ref, limit, after(86'432)));
  EXPECT_TRUE(part.outbox().record_attempt(*ref, away, after(86'432)));
  EXPECT_EQ(state_of(part), State::kFailed);
  EXPECT_THAT(part.firings(1).at(0).last_error, HasSubstr("connection refused"));
}

// Property: a delay continues across a restart, and the outage counts toward it. Fails if the time that passed without records is
// lost, or if the firing is missed because event time lags the wall clock.
TEST(AlertDataflow, a_restart_does_not_reset_a_delay) {
  Definition definition = hesitant_shopper();
  definition.delay_us = 86'400 * kSecondUs;
  AlertDataflow first(definition, {shop_source()});
  first.change(0, shop_batch(kThreeLooks));
  settle(first, after(3), after(3));
  const auto part = restarted(first, definition);
  for (int i = 0; i <= 12; ++i) settle(*part, after(3 + i), after(86'390 + i));
  EXPECT_EQ(state_of(*part), State::kWaiting);
  settle(*part, after(16), after(86'403));
  EXPECT_EQ(state_of(*part), State::kPending);

  const auto stalled = restarted(first, definition);
  for (int i = 0; i <= 20; ++i) settle(*stalled, after(3), after(86'390 + i));
  EXPECT_EQ(state_of(*stalled), State::kWaiting) << "the source may hold a purchase";
}

// Property: for any plan, the evidence is the records that produced the row: through a computed key, a window and both sides of a
// join. Fails if it is empty or has records of another key or window.
TEST(AlertDataflow, evidence_of_any_plan) {
  using Kind = streams::PlanNode::Kind;
  const columnar::Type bigint{columnar::TypeKind::kBigint};
  const columnar::Type time{columnar::TypeKind::kTimestamptz};
  const auto schema = [](std::vector<columnar::Field> first, const std::vector<columnar::Field>& more = {}) {
    first.insert(first.end(), more.begin(), more.end());
    return std::make_shared<const columnar::Schema>(columnar::Schema{std::move(first)});
  };
  streams::SourceDefinition users = shop_source();
  users.name = users.topic = "users";
  const std::vector<columnar::Field>& fields = users.schema->fields;
  const auto user = columnar::make_column(0, bigint, "user_id");
  const auto evidence = [&](const streams::PlanPtr& input, const columnar::ExpressionPtr& key) {
    const auto plan = node({.kind = Kind::kGroup,
                            .schema = schema({{"key", key->type()}, {"looks", bigint}}),
                            .inputs = {input},
                            .columns = {key},
                            .aggregates = {count_of("look")}});
    AlertDataflow part({.name = "a", .plan = plan, .key = {0}, .delay_us = 30 * kSecondUs}, {shop_source(), users});
    part.change(0, shop_batch({{1, "look", after(1), 0, 0}, {2, "look", after(11), 0, 1}, {4, "look", after(12), 0, 2}}));
    if (part.inputs().size() > 1) part.change(1, shop_batch({{2, "new", after(0), 0, 7}, {3, "new", after(0), 0, 8}}));
    settle(part, after(60), after(60));
    const Firing firing = part.firing(part.firings(1).at(0).id).value();
    std::vector<std::string> places;
    for (const Evidence& one : firing.evidence)
      places.push_back(firing.topics.at(one.topic) + std::to_string(one.offset.value()));
    return places;
  };
  const auto parity = columnar::make_call("%", {user, columnar::make_literal({bigint, int64_t{2}})}).value();
  EXPECT_THAT(evidence(source_plan(), parity), ElementsAre("shop.events1", "shop.events2"));
  const auto windows = node({.kind = Kind::kWindow,
                             .schema = schema(fields, {{"window_start", time}, {"window_end", time}}),
                             .inputs = {source_plan()},
                             .time_column = 2,
                             .window_us = 10 * kSecondUs});
  EXPECT_THAT(evidence(windows, columnar::make_column(fields.size() + 1, time, "window_end")),
              ElementsAre("shop.events1", "shop.events2"));
  const auto join = node({.kind = Kind::kJoin,
                          .schema = schema(fields, fields),
                          .inputs = {source_plan(), node({.kind = Kind::kSource, .schema = users.schema, .name = "users"})},
                          .join_keys = {{user, user}}});
  EXPECT_THAT(evidence(join, user), ElementsAre("users7", "shop.events1"));
}

// Property: a firing record that was stored without its extension can be read. Fails if pending messages of an earlier release
// are lost.
TEST(AlertDataflow, reads_records_without_extension) {
  constexpr char kRest[] = "\0\0\0\4\003503\0\0\2\3\1a\3a@x\1s\1b\0\1c\4http\0\2{}";  // 4 attempts, "503", two messages
  const std::string stored = '\2' + std::string(16, '\0') + std::string(kRest, sizeof kRest - 1);
  const FiringRecord record = parse_record({}, stored);
  EXPECT_EQ(record.firing.state, State::kPending);
  EXPECT_EQ(record.firing.attempts, 2u);
  ASSERT_THAT(record.deliveries, SizeIs(2));
  EXPECT_TRUE(record.deliveries[0].is_complete && record.is_open());
  EXPECT_EQ(parse_record({}, bytes_of(record)).firing.messages[1].body, "{}");
}

}  // namespace
}  // namespace weir::alert
