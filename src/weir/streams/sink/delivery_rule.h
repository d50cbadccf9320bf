// The rule by which sinks and alerts judge a receiver that does not take a row or a message. Pure.
//
// A row is blamed only if the receiver demonstrably accepts other rows, and even then it is kept, so that RESEND can send it
// again. Anything else is the receiver's fault, and is retried with backoff.
#pragma once

#include <cstdint>

#include "weir/base/time.h"

namespace weir::streams {

// `weir doctor` and the Prometheus rules fail if deliveries have been failing for this long.
inline constexpr Duration kDeliveryFailureTimeMax = 5min;

// What one refusal shows by itself.
enum class Refusal : uint8_t {
  kReceiver,       // it has nothing to do with the row
  kRowOrReceiver,  // the receiver calls the row invalid, as some do when a key has expired; Acceptances decides
  kGone,           // the receiver says that it will never accept the row
};

constexpr Refusal refusal_of_http_status(int64_t status) {
  if (status == 400 || status == 413 || status == 422) return Refusal::kRowOrReceiver;
  return status == 410 ? Refusal::kGone : Refusal::kReceiver;
}

// The evidence against the rows of one receiver. What it accepted before a refusal proves nothing, because it may have broken
// since. Trivially copyable, and zero at first.
class Acceptances {
 public:
  using Mark = uint64_t;

  void on_accepted() { ++count_; }
  // Take it when a row is first refused.
  Mark mark() const { return count_; }
  // Whether that row is to blame if it is refused again now.
  bool blames(Mark first_refusal) const { return count_ > first_refusal; }

 private:
  uint64_t count_ = 0;
};

}  // namespace weir::streams
