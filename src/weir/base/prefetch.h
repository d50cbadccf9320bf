// Loads objects into the CPU cache ahead of their use, so that their cache misses overlap.
#pragma once

#include <cstddef>

namespace weir {

inline void prefetch_bytes(const void* begin, size_t size) {
  constexpr size_t kCacheLineBytes = 64;
  const auto* const bytes = static_cast<const char*>(begin);
  for (size_t at = 0; at < size; at += kCacheLineBytes) __builtin_prefetch(bytes + at);
  __builtin_prefetch(bytes + size - 1);
}

template <typename Object>
void prefetch_object(const Object& object) {
  prefetch_bytes(&object, sizeof(Object));
}

// Prefetches the first element, if there is one.
template <typename Container>
void prefetch_front(const Container& container) {
  if (!container.empty()) prefetch_object(*container.begin());
}

}  // namespace weir
