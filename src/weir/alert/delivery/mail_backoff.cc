#include "weir/alert/delivery/mail_backoff.h"

#include <utility>

#include "weir/alert/delivery/delivery_queue.h"

namespace weir::alert {

MailBackoff::Admission MailBackoff::admit(MonoTime now) {
  if (failures_ == 0) return Admission::kNormal;
  if (now >= probe_at_ && !std::exchange(is_probing_, true)) return Admission::kProbe;
  has_postponed_ = true;
  return Admission::kPostponed;
}

SendOutcome MailBackoff::postponed_outcome(MonoTime now) const {
  SendOutcome outcome = last_failure_;
  outcome.retry_after = now < probe_at_ ? probe_at_ - now : kBackoffMin;
  outcome.is_postponed = true;
  return outcome;
}

SendOutcome MailBackoff::finish(Admission admission, SendOutcome outcome, MonoTime now, uint64_t random) {
  abandon(admission);
  if (outcome.retry_time == kSendingLimitRetryTime) limited_until_ = now + kMailRetryTime;
  outcome.retry_time = retry_time(now);
  if (outcome.scope == FailureScope::kMessage) {
    failures_ = 0;
    return outcome;
  }
  // Attempts that were in flight together count as one failure.
  if (failures_ == 0 || admission == Admission::kProbe) probe_at_ = now + retry_backoff(++failures_, random);
  last_failure_ = outcome;
  outcome.retry_after = probe_at_ - now + (std::exchange(has_postponed_, false) ? kBackoffMin : Duration(0));
  return outcome;
}

void MailBackoff::abandon(Admission admission) {
  if (admission == Admission::kProbe) is_probing_ = false;
}

}  // namespace weir::alert
