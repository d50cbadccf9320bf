// Tests of alerts that read a view, alone or together with a source.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"

namespace weir::alert {
namespace {

using streams::kNoTime;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

Definition over_view() {
  Definition definition = hesitant_shopper();
  definition.plan = view_plan();
  return definition;
}

// SELECT lookers.* FROM lookers JOIN events USING (user_id)
Definition over_view_and_source() {
  using Kind = streams::PlanNode::Kind;
  const columnar::Type bigint{columnar::TypeKind::kBigint};
  const auto user = columnar::make_column(0, bigint, "user_id");
  columnar::Schema both = *view_plan()->schema;
  const columnar::SchemaPtr events = shop_source().schema;
  both.fields.insert(both.fields.end(), events->fields.begin(), events->fields.end());
  const auto join = node({.kind = Kind::kJoin,
                          .schema = std::make_shared<const columnar::Schema>(both),
                          .inputs = {view_plan(), source_plan()},
                          .join_keys = {{user, user}}});
  Definition definition = hesitant_shopper();
  definition.plan = node({.kind = Kind::kMap,
                          .schema = view_plan()->schema,
                          .inputs = {join},
                          .columns = {user, columnar::make_column(1, bigint, "looks")}});
  return definition;
}

// Property: over a view, DELAY and COOLDOWN use the wall clock and survive restarts, and the evidence is the row. Fails if the
// alert waits for a watermark, or if an updated row counts as a new one.
TEST(AlertOverView, delay_and_cooldown_need_no_source) {
  auto part = std::make_unique<AlertDataflow>(over_view(), std::vector<streams::SourceDefinition>());
  part->change(0, view_batch({{1, 3}, {2, 3}}));
  settle(*part, kNoTime, second(0));
  part->change(0, view_batch({{1, 3, -1}, {1, 4}, {2, 3, -1}}));
  settle(*part, kNoTime, second(19));
  EXPECT_THAT(deliver_all(*part), IsEmpty());
  part = restarted(*part, over_view());
  settle(*part, kNoTime, second(20));
  EXPECT_THAT(deliver_all(*part), ElementsAre("1@shop.example"));
  for (const Firing& listed : part->firings(10)) {
    const Firing firing = part->firing(listed.id).value();
    EXPECT_THAT(firing.evidence, IsEmpty());
    EXPECT_EQ(text_of(firing.row.at(1).second), firing.state == Firing::State::kSent ? "4" : "3");
  }

  part->change(0, view_batch({{1, 4, -1}}));
  settle(*part, kNoTime, second(21));
  part->change(0, view_batch({{1, 5}}));
  settle(*part, kNoTime, second(22));
  settle(*part, kNoTime, second(79));
  EXPECT_THAT(deliver_all(*part), IsEmpty());
  settle(*part, kNoTime, second(80));
  EXPECT_THAT(deliver_all(*part), ElementsAre("1@shop.example"));
}

// Property: every state of the view is evaluated, even several at one instant. Fails if two firings get the same ID.
TEST(AlertOverView, sees_successive_states) {
  Definition definition = over_view();
  definition.delay_us = definition.cooldown_us = 0;
  AlertDataflow part(definition, {});
  for (const int64_t weight : {1, -1, 1}) {
    part.change(0, view_batch({{1, 3, weight}}));
    settle(part, kNoTime, second(0));
  }
  EXPECT_THAT(deliver_all(part), SizeIs(2));
}

// Property: after an outage, rows that are still in the view are sent, however late, and removed rows are not. Fails if a delay
// that expired during the outage fires before the view's changes are applied.
TEST(AlertOverView, after_an_outage) {
  AlertDataflow part(over_view(), {});
  part.change(0, view_batch({{1, 3}, {2, 3}}));
  settle(part, kNoTime, second(0));
  part.change(0, view_batch({{2, 3, -1}}));
  settle(part, kNoTime, second(9001));
  EXPECT_THAT(deliver_all(part), ElementsAre("1@shop.example"));
}

// Property: together with a source, the view's changes wait for event time, also across a restart, and old records still send
// nothing. Fails if the snapshot is lost before the first watermark, or if a view change is missed because the source's time is
// old.
TEST(AlertOverView, joins_a_source) {
  const Definition definition = over_view_and_source();
  auto part = std::make_unique<AlertDataflow>(definition, std::vector{shop_source()});
  part->change(0, view_batch({{1, 3}, {3, 3}}));
  settle(*part, kNoTime, second(9000));
  part->change(0, view_batch({{3, 3, -1}}));
  settle(*part, kNoTime, second(9001));
  part = restarted(*part, definition);
  part->change(1, shop_batch({{1, "look", second(0), 0, 0}, {2, "look", second(1), 0, 1}, {3, "look", second(1), 0, 2}}));
  settle(*part, second(30), second(9002));
  ASSERT_THAT(part->firings(10), SizeIs(1));
  EXPECT_EQ(part->firings(10).front().state, Firing::State::kMissed);

  part->change(0, view_batch({{2, 3}}));
  settle(*part, second(30), second(9003));
  settle(*part, second(31), second(9004));
  settle(*part, second(50), second(9023));
  EXPECT_THAT(deliver_all(*part), IsEmpty());
  settle(*part, second(51), second(9024));
  EXPECT_THAT(deliver_all(*part), ElementsAre("2@shop.example"));
  EXPECT_THAT(part->firing(part->firings(1).front().id)->evidence, IsEmpty());
}

}  // namespace
}  // namespace weir::alert
