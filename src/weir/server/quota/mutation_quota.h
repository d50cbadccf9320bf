// controller_mutation_rate for one request: partitions that it makes or deletes, topic by topic. From the version on in which
// clients know the error, a topic is refused while the client has overdrawn; before that it only has to rest. KIP-599.
//
// Owner    the handler that passes the request on to the controller.
// Holds    what did not happen after all is given back, when the answers were settled
#pragma once

#include <map>
#include <string>

#include "weir/server/context.h"

namespace weir::server {

class MutationQuota {
 public:
  MutationQuota(HandlerContext& context, int16_t strict_since);

  // False: nothing is counted.
  bool applies() const { return applies_; }
  // Whether the topic may be passed on. Each is asked for once.
  bool admits(const std::string& topic, int32_t partitions);
  // What came of it.
  void settle(const std::string& topic, ErrorCode outcome);
  // For the answer.
  int32_t throttle_time_ms() const { return static_cast<int32_t>(throttle_time_ / 1ms); }
  static Error exceeded_error() {
    return {ErrorCode::kThrottlingQuotaExceeded, "The controller mutation quota has been exceeded."};
  }

 private:
  HandlerContext& context_;
  bool applies_;
  bool is_strict_;
  Duration throttle_time_{0};
  std::map<std::string, int32_t> taken_;
};

}  // namespace weir::server
