// Messages whose delivery is in doubt.
#include "weir/alert/delivery/outbox.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"

namespace weir::alert {
namespace {

class OutboxDoubt : public testing::Test {
 protected:
  // Fires once, with an e-mail to each of a, b and c.
  void fire(const std::string& on_doubt) {
    definition_.notifications = {{Notification::Kind::kEmail, {{"to", "a@x.example, b@x.example, c@x.example"}}}};
    if (!on_doubt.empty()) definition_.notifications[0].arguments.push_back({"on_doubt", on_doubt});
    alert_ = std::make_unique<AlertDataflow>(definition_, std::vector{shop_source()});
    alert_->change(0, shop_batch({{7, "look", second(1)}, {7, "look", second(1), 0, 1}, {7, "look", second(1), 0, 2}}));
    settle(*alert_, second(30), second(30));
    alert_->on_durable(1);
  }
  // Marks the first two messages and restarts. Returns the recipients of the messages that are sent then.
  std::vector<std::string> crash_while_sending() {
    for (int i = 0; i < 2; ++i) alert_->outbox().set_sending(alert_->outbox().next().value(), true);
    alert_ = restarted(*alert_, definition_);
    std::vector<std::string> recipients;
    while (const auto ref = alert_->outbox().next()) {
      if (!alert_->outbox().resolve_doubt(*ref, second(31))) continue;
      recipients.push_back(alert_->outbox().message(*ref).to);
      alert_->outbox().record_attempt(*ref, {}, second(31));
    }
    return recipients;
  }
  Firing firing() const { return alert_->firings(1).at(0); }

  Definition definition_ = hesitant_shopper();
  std::unique_ptr<AlertDataflow> alert_;
};

// Property: by default, a marked message is sent again after a crash. Fails if it is dropped.
TEST_F(OutboxDoubt, resends_by_default) {
  fire("");
  EXPECT_THAT(crash_while_sending(), testing::ElementsAre("a@x.example", "b@x.example", "c@x.example"));
  EXPECT_EQ(firing().state, Firing::State::kSent);
  EXPECT_EQ(firing().attempts, 2U);
}

// Property: with 'skip', only the marked messages are omitted, and the firing names their recipients. Fails if the mark is not
// stored, or if the success of another message hides the doubt.
TEST_F(OutboxDoubt, skips_only_marked_messages) {
  fire("skip");
  EXPECT_THAT(crash_while_sending(), testing::ElementsAre("c@x.example"));
  EXPECT_EQ(firing().state, Firing::State::kUnknown);
  EXPECT_THAT(firing().last_error, testing::EndsWith("a@x.example, b@x.example"));
  EXPECT_EQ(alert_->unsent(), 0U);
}

// Property: with 'skip', a failed attempt is retried, even after a restart, unless its response was lost. Fails if a failure
// leaves the mark, or if a message that may have arrived is retried.
TEST_F(OutboxDoubt, skips_after_a_lost_response) {
  fire("skip");
  const Outbox::MessageRef ref = alert_->outbox().next().value();
  alert_->outbox().set_sending(ref, true);
  EXPECT_FALSE(alert_->outbox().record_attempt(ref, {.kind = SendOutcome::Kind::kRetry, .reason = "451"}, second(31)));
  alert_ = restarted(*alert_, definition_);
  EXPECT_TRUE(alert_->outbox().resolve_doubt(ref, second(32)));
  EXPECT_TRUE(alert_->outbox().record_attempt(ref, {.kind = SendOutcome::Kind::kRetry, .is_in_doubt = true}, second(33)));
  EXPECT_EQ(firing().state, Firing::State::kUnknown);
}

}  // namespace
}  // namespace weir::alert
