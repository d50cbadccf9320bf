// A counter that readers of all jobs wait on. It is incremented whenever anything visible to readers changes.
#pragma once

#include <cstdint>

#include "weir/runtime/wait_queue.h"

namespace weir::engine {

struct ChangeNotifier {
  uint64_t change = 1;
  runtime::WaitQueue waiting;

  void notify() {
    ++change;
    waiting.notify_all();
  }
};

}  // namespace weir::engine
