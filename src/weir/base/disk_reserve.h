// The disk space that a broker keeps free by default. It rejects writes when less is available.
#pragma once

#include <algorithm>
#include <cstdint>

namespace weir {

constexpr int64_t default_disk_reserve(int64_t disk_bytes) {
  return std::min(std::clamp(disk_bytes / 100, int64_t{256} << 20, int64_t{8} << 30), disk_bytes / 8);
}

}  // namespace weir
