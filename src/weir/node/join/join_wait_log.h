// Logs why a joining node is still waiting, at most once every kLogInterval.
#pragma once

#include <optional>

#include "weir/base/error.h"
#include "weir/runtime/environment.h"

namespace weir::node {

class JoinWaitLog {
 public:
  static constexpr Duration kLogInterval = 5s;

  explicit JoinWaitLog(const runtime::Environment& environment) : environment_(environment) {}

  void report(const Error& reason) {
    const MonoTime now = environment_.executor.now();
    if (last_ && now - *last_ < kLogInterval) return;
    last_ = now;
    environment_.log.info("waiting for a cluster to join: {}", reason.message().empty() ? reason.describe() : reason.message());
  }

 private:
  runtime::Environment environment_;
  std::optional<MonoTime> last_;
};

}  // namespace weir::node
