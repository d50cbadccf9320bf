// A delay that doubles after each failure, from `first` up to `max`.
#pragma once

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/base/time.h"

namespace weir {

struct Backoff {
  // The delay that follows `previous`, which is zero before the first failure.
  constexpr Duration next(Duration previous) const { return std::min(std::max(2 * previous, first), max); }
  // The delay after so many consecutive failures.
  Duration after(int64_t failures) const {
    WEIR_ASSERT(failures > 0, failures);
    Duration delay = next({});
    for (; failures > 1 && delay != next(delay); --failures) delay = next(delay);
    return delay;
  }

  Duration first = 100ms;
  Duration max = 1s;
};

}  // namespace weir
