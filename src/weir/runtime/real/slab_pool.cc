#include "weir/runtime/slab_pool.h"

#include <sys/mman.h>

#include <bit>
#include <cstdint>
#include <iterator>
#include <map>
#include <mutex>
#include <new>

namespace weir::runtime {
namespace {

constexpr size_t kHugePageBytes = size_t{2} << 20;
constexpr uint32_t kAllSlabsFree = UINT32_MAX;
static_assert(kHugePageBytes / kSlabBytes == 32);
// Some unused pages are kept, because write buffers are freed and allocated again in every epoch.
constexpr size_t kUnusedHugePagesMax = 4;

struct SlabPool {
  std::mutex mutex;
  std::map<char*, uint32_t> free_slabs;  // huge page -> a bit for each free slab; never 0
  size_t unused_pages = 0;
  bool has_mapped = false;
};

// Never destroyed, because tables with static storage may outlive it.
SlabPool& slab_pool() {
  static auto* const pool = new SlabPool;
  return *pool;
}

char* map_huge_page() {
  void* const mapped = ::mmap(nullptr, 2 * kHugePageBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapped == MAP_FAILED) throw std::bad_alloc();
  // The upper of the aligned pages is adjacent to the previous mapping, so the kernel merges the two.
  const size_t before = kHugePageBytes - reinterpret_cast<uintptr_t>(mapped) % kHugePageBytes;
  char* const page = static_cast<char*>(mapped) + before;
  ::munmap(mapped, before);
  if (before < kHugePageBytes) ::munmap(page + kHugePageBytes, kHugePageBytes - before);
  return page;
}

}  // namespace

void* allocate_slab() {
  SlabPool& pool = slab_pool();
  const std::scoped_lock lock(pool.mutex);
  if (pool.free_slabs.empty()) {
    char* const page = map_huge_page();
    // A process that needs only a few slabs should not pay for a whole page.
    if (pool.has_mapped) ::madvise(page, kHugePageBytes, MADV_HUGEPAGE);
    pool.has_mapped = true;
    pool.free_slabs.emplace(page, kAllSlabsFree);
    ++pool.unused_pages;
  }
  // Always using the oldest addresses lets the newer pages become unused.
  const auto chosen = std::prev(pool.free_slabs.end());
  auto& [page, free] = *chosen;
  if (free == kAllSlabsFree) --pool.unused_pages;
  char* const slab = page + static_cast<size_t>(std::countr_zero(free)) * kSlabBytes;
  free &= free - 1;
  if (free == 0) pool.free_slabs.erase(chosen);
  return slab;
}

void free_slab(void* slab) {
  const size_t offset = reinterpret_cast<uintptr_t>(slab) % kHugePageBytes;
  char* const page = static_cast<char*>(slab) - offset;
  SlabPool& pool = slab_pool();
  const std::scoped_lock lock(pool.mutex);
  uint32_t& free = pool.free_slabs[page];
  free |= uint32_t{1} << (offset / kSlabBytes);
  if (free != kAllSlabsFree) return;
  if (pool.unused_pages < kUnusedHugePagesMax) {
    ++pool.unused_pages;
    return;
  }
  pool.free_slabs.erase(page);
  ::munmap(page, kHugePageBytes);
}

}  // namespace weir::runtime
