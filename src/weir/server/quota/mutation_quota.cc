#include "weir/server/quota/mutation_quota.h"

namespace weir::server {

MutationQuota::MutationQuota(HandlerContext& context, int16_t strict_since)
    : context_(context),
      applies_(!context.on_controller() && !context.image().quotas.empty()),
      is_strict_(context.version() >= strict_since) {}

bool MutationQuota::try_charge(const std::string& topic, int32_t partitions) {
  const Duration throttle_time = context_.services().quotas.charge_mutations(context_.image().quotas, context_.request(),
                                                                             partitions, !is_strict_, context_.now());
  throttle_time_ = std::max(throttle_time_, throttle_time);
  if (is_strict_ && throttle_time > 0ms) return false;
  charged_[topic] += partitions;
  return true;
}

void MutationQuota::refund_if_failed(const std::string& topic, ErrorCode outcome) {
  const auto taken = charged_.find(topic);
  if (outcome == ErrorCode::kNone || taken == charged_.end()) return;
  (void)context_.services().quotas.charge_mutations(context_.image().quotas, context_.request(), -taken->second, true,
                                                    context_.now());
  charged_.erase(taken);
}

}  // namespace weir::server
