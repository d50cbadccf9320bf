// The outcome of one attempt to deliver a message.
#pragma once

#include <optional>
#include <string>

#include "weir/base/time.h"

namespace weir::alert {

// How long a message may stay pending. RFC 5321, section 4.5.4.1, recommends four to five days for e-mail.
inline constexpr std::chrono::days kRetryTime{1};
inline constexpr std::chrono::days kMailRetryTime{5};
inline constexpr std::chrono::days kSendingLimitRetryTime{30};

// Whom a failure affects. With kMessage, the server may accept other messages; otherwise they would fail too.
enum class FailureScope : uint8_t { kMessage, kAccount, kServer };

struct SendOutcome {
  enum class Kind : uint8_t { kSent, kRetry, kRejected };
  Kind kind = Kind::kSent;
  std::string reason;  // the server's reply or the network error
  Duration elapsed{0};
  // The remaining fields apply to kRetry.
  std::optional<Duration> retry_after;  // a webhook's Retry-After, or the node's backoff from the mail server
  FailureScope scope = FailureScope::kMessage;
  std::chrono::days retry_time = kRetryTime;  // a message that has been pending for longer fails
  bool is_suspect = false;                    // the refusal blames the message if the server accepts others (delivery_rule.h)
  bool is_in_doubt = false;                   // the message was transmitted, but no response arrived
  bool is_postponed = false;                  // the server was not contacted; `reason` is from another message's attempt
};

}  // namespace weir::alert
