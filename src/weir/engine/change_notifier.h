// Readers of any job wait for one number: it grows whenever something that they see has changed.
#pragma once

#include <cstdint>

#include "weir/runtime/wait_queue.h"

namespace weir::engine {

struct ChangeNotifier {
  uint64_t change = 1;
  runtime::WaitQueue waiting;

  void note() {
    ++change;
    waiting.notify_all();
  }
};

}  // namespace weir::engine
