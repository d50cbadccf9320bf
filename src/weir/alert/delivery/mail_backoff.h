// The backoff of all alerts of a node from the mail server, after a failure of the account or the server. Performs no I/O.
//
// Owner: Sender.
//
// Invariants:
// - During a backoff no attempt begins. After it, one attempt probes the server.
// - Postponed alerts retry before the one whose probe failed, so a message that always fails cannot block them.
#pragma once

#include "weir/alert/delivery/send_outcome.h"

namespace weir::alert {

class MailBackoff {
 public:
  enum class Admission : uint8_t { kNormal, kProbe, kPostponed };
  // Unless it returns kPostponed, call finish() or abandon() afterwards.
  Admission admit(MonoTime now);
  SendOutcome postponed_outcome(MonoTime now) const;
  // Returns `outcome` with the times of its retry.
  SendOutcome finish(Admission admission, SendOutcome outcome, MonoTime now, uint64_t random);
  void abandon(Admission admission);
  std::chrono::days retry_time(MonoTime now) const { return now < limited_until_ ? kSendingLimitRetryTime : kMailRetryTime; }

 private:
  uint32_t failures_ = 0;  // consecutive
  SendOutcome last_failure_;
  MonoTime probe_at_;
  MonoTime limited_until_;  // until then, pending messages may be old because of a sending limit
  bool is_probing_ = false;
  bool has_postponed_ = false;  // since the last failure
};

}  // namespace weir::alert
