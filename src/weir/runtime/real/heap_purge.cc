#include "weir/runtime/real/heap_purge.h"

#include <sys/types.h>

#include <cstdint>
#include <string>

#include <fmt/core.h>

// Null without jemalloc.
// NOLINTNEXTLINE(readability-redundant-declaration): heap_limit.cc is compiled with this file only in a unity build
extern "C" [[gnu::weak]] int mallctl(const char* name, void* value, size_t* size, void* new_value, size_t new_size);

namespace weir::runtime {
namespace {

constexpr ssize_t kLargeBlockDecayMs = 100;

template <class T>
bool read_heap_option(const char* name, T& value) {
  size_t size = sizeof value;
  return mallctl(name, &value, &size, nullptr, 0) == 0;
}

template <class T>
bool set_heap_option(const std::string& name, T value) {
  return mallctl(name.c_str(), nullptr, nullptr, &value, sizeof value) == 0;
}

}  // namespace

void purge_heap_in_background() {
  unsigned large_arena = 0;  // it follows the ordinary arenas
  size_t large_bytes = 0;
  if (mallctl == nullptr || !read_heap_option("opt.narenas", large_arena)) return;
  if (!read_heap_option("opt.oversize_threshold", large_bytes) || large_bytes == 0) return;
  void* volatile const first = ::operator new(large_bytes);  // creates that arena
  ::operator delete(first);
  if (!set_heap_option("max_background_threads", size_t{1}) || !set_heap_option("background_thread", true)) return;
  set_heap_option(fmt::format("arena.{}.oversize_threshold", large_arena), SIZE_MAX);
  set_heap_option(fmt::format("arena.{}.dirty_decay_ms", large_arena), kLargeBlockDecayMs);
}

}  // namespace weir::runtime
