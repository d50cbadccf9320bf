// Tells the user of `weir consume` why it is waiting for records that exist.
#pragma once

#include <optional>
#include <utility>

#include "weir/base/time.h"
#include "weir/command/report.h"

namespace weir::cli {

class StallReport {
 public:
  // `Reader` is a Consumer, GroupConsumer or ShareConsumer.
  template <typename Reader>
  void update(const Reader& reader, MonoTime now) {
    if (now < next_check_) return;
    next_check_ = now + kCheckInterval;
    std::optional<Error> stall = reader.stall(kDelay);
    if (stall && stall != reported_) command::report("waiting: " + stall->message());
    reported_ = std::move(stall);
  }

 private:
  static constexpr Duration kCheckInterval = 500ms;
  static constexpr Duration kDelay = 3s;

  MonoTime next_check_;
  std::optional<Error> reported_;
};

}  // namespace weir::cli
