// Passes the stop request of a token on to another source, for as long as it exists.
#pragma once

#include <utility>

#include "weir/runtime/stop.h"

namespace weir::runtime {

class StopForwarder final : public StopCallback {
 public:
  StopForwarder(const StopToken& from, StopSource to) : to_(std::move(to)) {
    if (!attach(from)) to_.request_stop();
  }

 private:
  void on_stop() override { to_.request_stop(); }

  StopSource to_;
};

}  // namespace weir::runtime
