// Applies controller_mutation_rate to the partitions that one request creates or deletes, topic by topic (KIP-599). From request
// version `strict_since`, a topic is rejected while the client's account is overdrawn; older clients are only throttled.
//
// Owner: the handler that forwards the request to the controller.
//
// Invariants: refund_if_failed() refunds the charge for a topic whose change failed.
#pragma once

#include <map>
#include <string>

#include "weir/server/context.h"

namespace weir::server {

class MutationQuota {
 public:
  MutationQuota(HandlerContext& context, int16_t strict_since);

  // Whether the quota applies to this request. If not, nothing is charged.
  bool applies() const { return applies_; }
  // Charges a topic and returns whether it may be forwarded. Call it once per topic.
  bool try_charge(const std::string& topic, int32_t partitions);
  // Refunds the charge for `topic` if `outcome` is an error.
  void refund_if_failed(const std::string& topic, ErrorCode outcome);
  // The throttle time to report in the response.
  int32_t throttle_time_ms() const { return static_cast<int32_t>(throttle_time_ / 1ms); }
  static Error exceeded_error() {
    return {ErrorCode::kThrottlingQuotaExceeded, "The controller mutation quota has been exceeded."};
  }

 private:
  HandlerContext& context_;
  bool applies_;
  bool is_strict_;
  Duration throttle_time_{0};
  std::map<std::string, int32_t> charged_;
};

}  // namespace weir::server
