#include "weir/alert/firing/firing_filter.h"

#include <algorithm>
#include <utility>

#include "weir/alert/firing/firing.h"

namespace weir::alert {

bool is_listed_before(const Firing& a, const Firing& b) {
  return std::pair(b.appeared, static_cast<int64_t>(a.id)) < std::pair(a.appeared, static_cast<int64_t>(b.id));
}

bool matches_filter(const Firing& firing, const FiringFilter& filter) {
  using enum FiringFilter::Messages;
  const bool follows = std::pair(firing.appeared, static_cast<int64_t>(filter.after_id)) <
                       std::pair(filter.after_appeared, static_cast<int64_t>(firing.id));
  if (!follows || (filter.states >> std::to_underlying(firing.state) & 1U) == 0) return false;
  if ((filter.kinds >> std::to_underlying(firing.kind) & 1U) == 0) return false;
  return filter.messages == kIgnored || std::ranges::any_of(firing.messages, [&](const Message& message) {
           return filter.messages == kAny || message.is_email == (filter.messages == kEmail);
         });
}

}  // namespace weir::alert
