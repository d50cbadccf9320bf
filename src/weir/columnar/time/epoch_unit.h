// The unit of a timestamp that is written as a number since the Unix epoch.
#pragma once

#include <cstdint>

namespace weir::columnar {

enum class EpochUnit : uint8_t { kNone, kSeconds, kMilliseconds, kMicroseconds };

}  // namespace weir::columnar
