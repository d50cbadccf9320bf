#include "weir/server/quota/mutation_quota.h"

namespace weir::server {

ChangeQuota::ChangeQuota(HandlerContext& context, int16_t strict_since)
    : context_(context),
      applies_(!context.on_controller() && !context.image().quotas.empty()),
      is_strict_(context.version() >= strict_since) {}

bool ChangeQuota::admits(const std::string& topic, int32_t partitions) {
  const Duration rest = context_.services().quotas.charge_changes(context_.image().quotas, context_.request(), partitions,
                                                                  !is_strict_, context_.now());
  rest_ = std::max(rest_, rest);
  if (is_strict_ && rest > 0ms) return false;
  taken_[topic] += partitions;
  return true;
}

void ChangeQuota::settle(const std::string& topic, ErrorCode outcome) {
  const auto taken = taken_.find(topic);
  if (outcome == ErrorCode::kNone || taken == taken_.end()) return;
  (void)context_.services().quotas.charge_changes(context_.image().quotas, context_.request(), -taken->second, true,
                                                  context_.now());
  taken_.erase(taken);
}

}  // namespace weir::server
