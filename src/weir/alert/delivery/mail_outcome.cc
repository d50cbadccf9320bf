// Classifies the replies of an SMTP server.
#include "weir/alert/delivery/mail.h"

#include <algorithm>
#include <initializer_list>

#include "weir/base/text.h"

namespace weir::alert {
namespace {

constexpr int kSmtpClosing = 421;
constexpr int kSmtpTooLarge = 552;
constexpr int kSmtpLoginErrors[] = {432, 530, 534, 535, 538};  // RFC 4954

// `codes` are enhanced status codes (RFC 3463) without their class: "2.2" matches "552 5.2.2 mailbox full".
bool has_enhanced_code(std::string_view reply, std::initializer_list<std::string_view> codes) {
  constexpr size_t kSubjectAt = std::string_view("552 5.").size();
  if (reply.size() <= kSubjectAt || reply[kSubjectAt - 1] != '.') return false;
  reply.remove_prefix(kSubjectAt);
  return std::ranges::count(codes, reply.substr(0, reply.find(' '))) > 0;
}

bool mentions(std::string_view reply, std::initializer_list<std::string_view> phrases) {
  const std::string lower = ascii_lower(reply);
  return std::ranges::any_of(phrases, [&](std::string_view phrase) { return lower.contains(phrase); });
}

// Many servers send no enhanced status code. Postfix and Exim reject a sender at RCPT TO, in the words that they use for a
// recipient.
bool is_unknown_mailbox(const TransferResult& result) {
  if (mentions(result.reply, {"sender address", "sender verify"})) return false;
  if (has_enhanced_code(result.reply, {"1.1", "1.2", "1.3", "1.6", "1.10", "2.1"})) return true;
  return result.stage == MailStage::kRecipient &&
         mentions(result.reply, {"no such user", "no such mailbox", "no such recipient", "user unknown", "unknown user",
                                 "unknown recipient", "user not found", "mailbox not found", "unrouteable address"});
}

// SMTP has no code for a sending limit, so many providers state it only in words.
bool is_sending_limit(const TransferResult& result) {
  if (result.status < 400) return false;
  if (has_enhanced_code(result.reply, {"4.5", "1.90", "7.28", "7.232", "7.233"})) return true;
  // The recipient's mailbox, or the size of the message.
  if (has_enhanced_code(result.reply, {"1.1", "2.1", "2.2", "2.3", "3.4"})) return false;
  const std::string_view reply = result.reply;
  if (mentions(reply, {"sending limit",     "sending quota",     "sending rate",  "send limit",    "send quota",
                       "sender quota",      "relay limit",       "rate limit",    "daily limit",   "daily quota",
                       "hourly limit",      "hourly quota",      "monthly limit", "message quota", "submissionquotaexceeded",
                       "too many messages", "too many emails",   "too much mail", " per hour",     " per day",
                       "credits exceeded",  "throttling failure"}))
    return true;
  return result.stage != MailStage::kRecipient && mentions(reply, {"quota exceeded"}) &&
         !mentions(reply, {"mailbox", "disk", "storage"});
}

FailureScope mail_failure_scope(const TransferResult& result) {
  if (result.is_rejected) return FailureScope::kMessage;
  if (result.status == kSmtpClosing || result.stage == MailStage::kGreeting) return FailureScope::kServer;
  if (result.stage == MailStage::kLogin && result.status != 0) return FailureScope::kAccount;
  if (result.status < 400) return FailureScope::kServer;
  if (std::ranges::count(kSmtpLoginErrors, result.status) > 0) return FailureScope::kAccount;
  // These name the sender at any stage. The last two are those of Microsoft 365.
  if (has_enhanced_code(result.reply, {"1.7", "1.8", "2.252", "7.60"})) return FailureScope::kAccount;
  // All that MAIL FROM says about the message is its size.
  const bool is_too_large = result.status == kSmtpTooLarge || has_enhanced_code(result.reply, {"2.3", "3.4"});
  return result.stage == MailStage::kSender && !is_too_large ? FailureScope::kAccount : FailureScope::kMessage;
}

}  // namespace

SendOutcome mail_outcome(const TransferResult& result) {
  if (result.is_accepted) return {.reason = result.reply};
  SendOutcome outcome{.kind = SendOutcome::Kind::kRetry,
                      .reason = result.status >= 400 || result.is_rejected ? result.reply : result.failure,
                      .scope = mail_failure_scope(result),
                      .retry_time = kMailRetryTime};
  if (is_sending_limit(result)) {
    outcome.scope = FailureScope::kAccount;
    outcome.retry_time = kSendingLimitRetryTime;
    outcome.reason.insert(0, "sending limit of the mail account: ");
  } else if (outcome.scope != FailureScope::kMessage) {
    outcome.reason.insert(0, outcome.scope == FailureScope::kAccount ? "mail account error: " : "mail server error: ");
  } else if (result.is_rejected || (result.status >= 500 && is_unknown_mailbox(result))) {
    outcome.kind = SendOutcome::Kind::kRejected;
  } else {
    outcome.is_suspect = result.status >= 500;
  }
  return outcome;
}

}  // namespace weir::alert
