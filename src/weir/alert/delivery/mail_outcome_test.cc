#include <gtest/gtest.h>

#include "weir/alert/delivery/mail.h"
#include "weir/alert/delivery/mail_backoff.h"

namespace weir::alert {
namespace {

SendOutcome outcome_of_reply(MailStage stage, const std::string& reply) {
  return mail_outcome({.status = reply.empty() ? 0 : std::stoi(reply), .reply = reply, .failure = "failed", .stage = stage});
}

// Property: only a 5xx reply about the message can be final. Fails if a wrong password or a sending limit discards mail, or if
// one recipient's mailbox delays the others.
TEST(MailOutcome, tells_message_account_and_server_apart) {
  using enum MailStage;
  using enum FailureScope;
  const struct {
    MailStage stage;
    const char* reply;
    FailureScope scope;
  } cases[] = {{kRecipient, "550 no such user", kMessage},
               {kRecipient, "451 later", kMessage},
               {kRecipient, "550 quota exceeded", kMessage},
               {kRecipient, "450 4.2.1 rate limit of the recipient", kMessage},
               {kData, "552 5.2.2 quota exceeded", kMessage},
               {kSender, "552 too large", kMessage},
               {kSender, "553 not your address", kAccount},
               {kData, "554 5.2.252 SendAsDenied", kAccount},
               {kRecipient, "450 4.1.8 domain not found", kAccount},
               {kLogin, "454 4.7.0 too many logins", kAccount},
               {kRecipient, "530 log in first", kAccount},
               {kData, "550 5.4.5 enough", kAccount},
               {kData, "554 Daily message quota exceeded", kAccount},
               {kGreeting, "554 no service", kServer},
               {kRecipient, "421 closing", kServer},
               {kLogin, "", kServer},
               {kData, "354 go on", kServer}};
  for (const auto& one : cases) {
    const SendOutcome outcome = outcome_of_reply(one.stage, one.reply);
    EXPECT_EQ(outcome.scope, one.scope) << one.reply;
    EXPECT_EQ(outcome.kind == SendOutcome::Kind::kRejected || outcome.is_suspect, one.scope == kMessage && one.reply[0] == '5')
        << one.reply;
  }
  EXPECT_EQ(mail_outcome({.is_accepted = true, .status = 250, .failure = "timeout"}).kind, SendOutcome::Kind::kSent);
}

// Property: an unknown mailbox fails at once, and a reply that may be about the sender does not.
TEST(MailOutcome, rejects_only_unknown_mailboxes) {
  using enum MailStage;
  for (const char* reply :
       {"550 5.1.1 <a@x>: Recipient address rejected", "550 5.1.10 RecipientNotFound", "550 No such user here"})
    EXPECT_EQ(outcome_of_reply(kRecipient, reply).kind, SendOutcome::Kind::kRejected) << reply;
  for (const char* reply : {"550 5.1.0 <a@x>: Sender address rejected: User unknown", "554 5.7.1 <a@x>: Relay access denied"})
    EXPECT_TRUE(outcome_of_reply(kRecipient, reply).is_suspect) << reply;
  EXPECT_TRUE(outcome_of_reply(kData, "554 Message rejected: Email address is not verified").is_suspect);
}

// Property: after a failure, one attempt at a time probes the server, and postponed alerts get the next turn. Fails if an
// abandoned probe blocks the node, or if an outage after a sending limit expires the backlog.
TEST(MailBackoff, admits_one_probe_at_a_time) {
  using enum MailBackoff::Admission;
  MailBackoff backoff;
  const MonoTime start;
  const SendOutcome limit = outcome_of_reply(MailStage::kData, "550 5.4.5 enough");
  for (int i = 0; i < 3; ++i) EXPECT_EQ(backoff.finish(kNormal, limit, start, 0).retry_after, Duration(1s));
  EXPECT_EQ(backoff.admit(start), kPostponed);
  EXPECT_EQ(backoff.admit(start + 1s), kProbe);
  EXPECT_EQ(backoff.admit(start + 1s), kPostponed);
  backoff.abandon(kProbe);
  EXPECT_EQ(backoff.admit(start + 1s), kProbe);
  const SendOutcome outage = backoff.finish(kProbe, outcome_of_reply(MailStage::kGreeting, ""), start + 1s, 0);
  EXPECT_EQ(outage.retry_time, kSendingLimitRetryTime);
  EXPECT_EQ(outage.retry_after, Duration(3s));
  EXPECT_EQ(backoff.postponed_outcome(start + 1s).retry_after, Duration(2s));
  backoff.finish(backoff.admit(start + 3s), {}, start + 3s, 0);
  EXPECT_EQ(backoff.admit(start + 3s), kNormal);
}

}  // namespace
}  // namespace weir::alert
