#include "weir/runtime/real/heap.h"

#include <sys/resource.h>

#include <algorithm>
#include <fstream>
#include <string>

#include <fmt/core.h>

// Null without jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* value, size_t* size, void* new_value, size_t new_size);

namespace weir::runtime {
namespace {

constexpr Duration kHeapLimitInterval = 1s;
constexpr ssize_t kLargeBlockDecayMs = 100;
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
constexpr bool kCanLimitHeap = false;
#else
constexpr bool kCanLimitHeap = true;
#endif

template <class T>
bool read_heap_option(const char* name, T& value) {
  size_t size = sizeof value;
  return mallctl(name, &value, &size, nullptr, 0) == 0;
}

template <class T>
bool set_heap_option(const std::string& name, T value) {
  return mallctl(name.c_str(), nullptr, nullptr, &value, sizeof value) == 0;
}

uint64_t data_segment_bytes() {
  std::ifstream status("/proc/self/status");
  uint64_t kib = 0;
  for (std::string word; status >> word;) {
    if (word == "VmData:") status >> kib;
  }
  return kib * 1024;
}

uint64_t retained_heap_bytes() {
  if (mallctl == nullptr) return 0;
  set_heap_option("epoch", uint64_t{1});  // refreshes the statistics
  size_t bytes = 0;
  return read_heap_option("stats.retained", bytes) ? bytes : 0;
}

}  // namespace

HeapLimit::HeapLimit(Executor& executor, uint64_t bytes) : shard_(executor) {
  rlimit limit{};
  if (!kCanLimitHeap || bytes == 0 || ::getrlimit(RLIMIT_DATA, &limit) != 0) return;
  inherited_bytes_ = applied_bytes_ = limit.rlim_cur;
  bytes_ = data_segment_bytes() + bytes;
  on_fire();
}

void HeapLimit::on_fire() {
  rlimit limit{};
  // A limit that was set from outside stays.
  if (::getrlimit(RLIMIT_DATA, &limit) != 0 || limit.rlim_cur != applied_bytes_) return;
  limit.rlim_cur = applied_bytes_ = std::min(inherited_bytes_, bytes_ + retained_heap_bytes());
  ::setrlimit(RLIMIT_DATA, &limit);
  shard_.arm(*this, shard_.now() + kHeapLimitInterval);
}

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
