// A 64-bit count in a row of a table: in the byte order of the machine, at any alignment. Pure.
#pragma once

#include <cstdint>
#include <cstring>

namespace weir::streams {

inline int64_t read_count(const char* from) {
  int64_t count = 0;
  std::memcpy(&count, from, sizeof count);
  return count;
}

// Returns false if the count overflowed.
inline bool add_to_count(char* at, int64_t more) {
  int64_t count = 0;
  const bool has_overflowed = __builtin_add_overflow(read_count(at), more, &count);
  std::memcpy(at, &count, sizeof count);
  return !has_overflowed;
}

}  // namespace weir::streams
