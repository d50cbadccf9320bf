// Failed messages, and RESEND.
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"

namespace weir::alert {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class FailedMessages : public testing::Test {
 protected:
  void start(NotificationPolicy policy = {}, const std::string& to = "a@x") {
    definition_.delay_us = definition_.cooldown_us = 0;
    definition_.notifications = {{Notification::Kind::kEmail, {{"to", to}, {"subject", "s"}, {"reply_to", "help@x"}}}};
    definition_.policy = std::move(policy);
    alert_ = std::make_unique<AlertDataflow>(definition_, std::vector{shop_source()});
  }
  // Long enough for an alert with on_resolve to catch up.
  void step() {
    for (int i = 0; i < 2; ++i) {
      now_ += 5;
      settle(*alert_, second(now_), second(now_));
    }
    alert_->on_durable(UINT64_MAX);
  }
  void add(const std::string& kind, size_t count = 1) {
    alert_->change(0, shop_batch(std::vector(count, ShopEvent{7, kind, second(now_)})));
    step();
  }
  // Returns the recipient and the subject of each message that was due.
  std::vector<std::string> respond(const SendOutcome& outcome = {}) {
    std::vector<std::string> messages;
    while (const auto ref = alert_->outbox().next()) {
      const Message message = alert_->outbox().message(*ref);
      EXPECT_EQ(message.headers.size(), 1U);
      messages.push_back(message.to + " " + message.subject);
      alert_->outbox().record_attempt(*ref, outcome, second(now_));
    }
    return messages;
  }
  void reject() { EXPECT_EQ(respond({.kind = SendOutcome::Kind::kRejected, .reason = "no"}).size(), 1U); }
  void resend() {
    definition_.resent_us = second(now_++);
    alert_->set_controls(definition_);
    step();
  }
  Firing::State state() const { return alert_->firings(10).back().state; }

  Definition definition_ = hesitant_shopper();
  std::unique_ptr<AlertDataflow> alert_;
  double now_ = 0;
};

// Property: an expired message is kept with its headers, and each RESEND sends it once, even beside a pending message of its
// firing. Fails if a restart applies the statement again.
TEST_F(FailedMessages, are_sent_once_for_each_statement) {
  start({}, "a@x, b@x");
  add("look", 3);
  const Outbox::MessageRef first = alert_->outbox().next().value();
  const SendOutcome outage{.kind = SendOutcome::Kind::kRetry, .reason = "down"};
  EXPECT_FALSE(alert_->outbox().record_attempt(first, outage, second(now_)));
  EXPECT_EQ(alert_->outbox().failing_since(), second(now_));
  EXPECT_FALSE(alert_->outbox().fail_if_expired(first, outage, second(now_)));
  now_ += 2 * 86'400;
  EXPECT_TRUE(alert_->outbox().fail_if_expired(first, outage, second(now_)));
  EXPECT_EQ(alert_->outbox().failing_since(), 0);
  resend();
  EXPECT_EQ(state(), Firing::State::kPending);
  EXPECT_THAT(respond({.kind = SendOutcome::Kind::kRejected}), ElementsAre("b@x s", "a@x s"));
  alert_ = restarted(*alert_, definition_);
  step();
  EXPECT_THAT(respond(), IsEmpty());
  resend();
  EXPECT_THAT(respond(), ElementsAre("a@x s", "b@x s"));
  EXPECT_EQ(state(), Firing::State::kSent);
  EXPECT_EQ(alert_->firings(10).size(), 1U);
}

// Property: a message that could not be built is never sent. Fails if RESEND would use a truncated address.
TEST_F(FailedMessages, stay_failed_if_invalid) {
  start({}, std::string(9000, 'a') + "@x");
  add("look", 3);
  resend();
  EXPECT_THAT(respond(), IsEmpty());
  EXPECT_EQ(state(), Firing::State::kFailed);
}

// Property: a failed firing is resent together with its resolution. Fails if the receiver is left with an open incident.
TEST_F(FailedMessages, keep_their_resolution) {
  start({.sends_resolved = true});
  add("look", 3);
  reject();
  add("buy");
  EXPECT_THAT(respond(), IsEmpty());
  resend();
  EXPECT_THAT(respond(), ElementsAre("a@x s", "a@x [RESOLVED] s"));
}

// Property: RESEND does not resolve an incident that has opened again.
TEST_F(FailedMessages, do_not_resolve_a_later_incident) {
  start({.sends_resolved = true});
  add("look", 3);
  respond();
  add("buy");
  reject();
  add("return");
  EXPECT_THAT(respond(), ElementsAre("a@x s"));
  resend();
  EXPECT_THAT(respond(), IsEmpty());
  EXPECT_EQ(alert_->firings(10).at(1).state, Firing::State::kWithdrawn);
}

// Property: withdrawals apply to failed messages. Fails if RESEND mails a customer who has unsubscribed.
TEST_F(FailedMessages, can_be_withdrawn) {
  for (const bool by_statement : {false, true}) {
    start({.withdraws_on_resolve = !by_statement});
    add("look", 3);
    reject();
    if (by_statement)
      definition_.withdrawals = {{.at_us = second(now_)}};
    else
      add("buy");
    resend();
    EXPECT_THAT(respond(), IsEmpty());
    EXPECT_EQ(state(), Firing::State::kWithdrawn);
  }
}

// Property: a message follows a corrected URL, unless the new webhook has another body, or could replace another one.
TEST_F(FailedMessages, follow_a_corrected_url) {
  using Webhooks = std::vector<std::pair<std::string, std::string>>;  // the URL and the body
  const auto resent_to = [this](const Webhooks& before, const Webhooks& after) {
    const auto define = [this](const Webhooks& webhooks) {
      definition_.notifications.clear();
      for (const auto& [url, body] : webhooks)
        definition_.notifications.push_back({Notification::Kind::kWebhook, {{"url", url}, {"header_a", "b"}, {"body", body}}});
      return std::make_unique<AlertDataflow>(definition_, std::vector{shop_source()});
    };
    definition_.delay_us = definition_.cooldown_us = 0;
    alert_ = define(before);
    add("look", 3);
    EXPECT_EQ(respond({.kind = SendOutcome::Kind::kRejected, .reason = "no"}).size(), before.size());
    const std::unique_ptr<AlertDataflow> old = std::exchange(alert_, define(after));
    alert_->inherit(*old);
    resend();
    return respond();
  };
  EXPECT_THAT(resent_to({{"http://a/", "1"}}, {{"http://b/", "1"}}), ElementsAre("http://b/ "));
  EXPECT_THAT(resent_to({{"http://a/x", "1"}}, {{"http://a/y", "2"}}), ElementsAre("http://a/x "));
  EXPECT_THAT(resent_to({{"http://a/", "1"}, {"http://b/", "1"}}, {{"http://b/", "1"}, {"http://c/", "1"}}),
              ElementsAre("http://c/ ", "http://b/ "));
  EXPECT_THAT(resent_to({{"http://a/", "1"}}, {{"http://b/", "2"}}), ElementsAre("http://a/ "));
  EXPECT_THAT(resent_to({{"http://a/", "1"}, {"http://b/", "1"}}, {{"http://b/", "1"}}), ElementsAre("http://a/ ", "http://b/ "));
  const Webhooks two{{"http://a/x", "1"}, {"http://a/y", "2"}};
  EXPECT_THAT(resent_to(two, {{"http://a/z", "2"}}), ElementsAre("http://a/x ", "http://a/z "));
  EXPECT_THAT(resent_to(two, {{"http://a/z", "2"}, {"http://a/w", "1"}}), ElementsAre("http://a/w ", "http://a/z "));
  EXPECT_THAT(resent_to(two, {{"http://a/z", "3"}, {"http://a/w", "4"}}), ElementsAre("http://a/x ", "http://a/y "));
  EXPECT_THAT(resent_to({{"http://a/x", "1"}, {"http://a/y", "1"}}, {{"http://a/z", "1"}}),
              ElementsAre("http://a/x ", "http://a/y "));
}

// Property: an edit keeps failed messages.
TEST_F(FailedMessages, survive_an_edit) {
  start();
  add("look", 3);
  reject();
  const std::unique_ptr<AlertDataflow> before = std::move(alert_);
  definition_.key = {1, 0};
  alert_ = std::make_unique<AlertDataflow>(definition_, std::vector{shop_source()});
  alert_->inherit(*before);
  resend();
  EXPECT_THAT(respond(), ElementsAre("a@x s"));
}

}  // namespace
}  // namespace weir::alert
