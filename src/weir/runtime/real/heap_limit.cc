#include "weir/runtime/real/heap_limit.h"

#include <sys/resource.h>

#include <algorithm>
#include <fstream>
#include <string>

// Null without jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* value, size_t* size, void* new_value, size_t new_size);

namespace weir::runtime {
namespace {

constexpr Duration kHeapLimitInterval = 1s;
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
constexpr bool kCanLimitHeap = false;
#else
constexpr bool kCanLimitHeap = true;
#endif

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
  uint64_t epoch = 1;
  mallctl("epoch", nullptr, nullptr, &epoch, sizeof epoch);  // refreshes the statistics
  size_t bytes = 0;
  size_t size = sizeof bytes;
  return mallctl("stats.retained", &bytes, &size, nullptr, 0) == 0 ? bytes : 0;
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

}  // namespace weir::runtime
