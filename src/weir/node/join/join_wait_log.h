// Logs why a joining node is still waiting, at most once every kPause.
#pragma once

#include <optional>

#include "weir/base/error.h"
#include "weir/runtime/environment.h"

namespace weir::node {

class JoinWaitLog {
 public:
  static constexpr Duration kPause = 5s;

  explicit JoinWaitLog(const runtime::Environment& environment) : environment_(environment) {}

  void report(const Error& why) {
    const MonoTime now = environment_.executor.now();
    if (last_ && now - *last_ < kPause) return;
    last_ = now;
    environment_.log.info("waiting for a cluster to join: {}", why.message().empty() ? why.describe() : why.message());
  }

 private:
  runtime::Environment environment_;
  std::optional<MonoTime> last_;
};

}  // namespace weir::node
