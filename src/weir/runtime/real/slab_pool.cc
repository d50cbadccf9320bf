#include "weir/runtime/slab_pool.h"

#include <sys/mman.h>

#include <bit>
#include <cstdint>
#include <map>
#include <mutex>
#include <new>
#include <vector>

namespace weir::runtime {
namespace {

constexpr size_t kHugePageBytes = size_t{2} << 20;
constexpr uint32_t kAllSlabsFree = UINT32_MAX;
static_assert(kHugePageBytes / kSlabBytes == 32);
// Unused pages are kept, because write buffers are freed and allocated again in every epoch, and the kernel has to clear a new
// page. The limit is a few pages, plus a share of those in use.
constexpr size_t kUnusedHugePagesMin = 4;
constexpr size_t kUnusedHugePagesShare = 3;

struct SlabPool {
  std::mutex mutex;
  std::map<char*, uint32_t> free_slabs;  // huge page -> a bit for each free slab; neither none nor all
  std::vector<char*> unused_pages;
  size_t used_pages = 0;
};

// Never destroyed, because tables with static storage may outlive it.
SlabPool& slab_pool() {
  static auto* const pool = new SlabPool;
  return *pool;
}

// Returns null if there is no memory.
char* map_huge_page() {
  void* const mapped = ::mmap(nullptr, 2 * kHugePageBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapped == MAP_FAILED) return nullptr;
  // The upper of the aligned pages is adjacent to the previous mapping, so the kernel merges the two.
  const size_t before = kHugePageBytes - reinterpret_cast<uintptr_t>(mapped) % kHugePageBytes;
  char* const page = static_cast<char*>(mapped) + before;
  ::munmap(mapped, before);
  if (before < kHugePageBytes) ::munmap(page + kHugePageBytes, kHugePageBytes - before);
  return page;
}

char* take_huge_page(SlabPool& pool) {
  if (pool.unused_pages.empty()) {
    char* const mapped = map_huge_page();
    if (mapped == nullptr) return nullptr;
    pool.unused_pages.push_back(mapped);
    // A process that needs only a few slabs should not pay for a whole page.
    if (pool.used_pages > 0) ::madvise(pool.unused_pages.back(), kHugePageBytes, MADV_HUGEPAGE);
  }
  char* const page = pool.unused_pages.back();
  pool.unused_pages.pop_back();
  ++pool.used_pages;
  return page;
}

void release_huge_page(SlabPool& pool, char* page) {
  --pool.used_pages;
  pool.unused_pages.push_back(page);
  while (pool.unused_pages.size() > kUnusedHugePagesMin + pool.used_pages / kUnusedHugePagesShare) {
    ::munmap(pool.unused_pages.back(), kHugePageBytes);
    pool.unused_pages.pop_back();
  }
}

void* try_allocate_slab() {
  SlabPool& pool = slab_pool();
  const std::scoped_lock lock(pool.mutex);
  if (pool.free_slabs.empty()) {
    char* const taken = take_huge_page(pool);
    if (taken == nullptr) return nullptr;
    pool.free_slabs.emplace(taken, kAllSlabsFree);
  }
  // Always preferring the same pages lets the others become unused.
  auto& [page, free] = *pool.free_slabs.begin();
  char* const slab = page + static_cast<size_t>(std::countr_zero(free)) * kSlabBytes;
  free &= free - 1;
  if (free == 0) pool.free_slabs.erase(pool.free_slabs.begin());
  return slab;
}

}  // namespace

// Fails as operator new does. The handler runs without the mutex, because it may wait for a thread that needs a slab.
void* allocate_slab() {
  for (;;) {
    if (void* const slab = try_allocate_slab()) return slab;
    const std::new_handler handler = std::get_new_handler();
    if (handler == nullptr) throw std::bad_alloc();
    handler();
  }
}

void free_slab(void* slab) {
  const size_t offset = reinterpret_cast<uintptr_t>(slab) % kHugePageBytes;
  char* const page = static_cast<char*>(slab) - offset;
  SlabPool& pool = slab_pool();
  const std::scoped_lock lock(pool.mutex);
  uint32_t& free = pool.free_slabs[page];
  free |= uint32_t{1} << (offset / kSlabBytes);
  if (free != kAllSlabsFree) return;
  pool.free_slabs.erase(page);
  release_huge_page(pool, page);
}

}  // namespace weir::runtime
