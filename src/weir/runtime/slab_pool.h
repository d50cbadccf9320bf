// The process-wide pool of slabs: aligned blocks of memory of one size. They are parts of huge pages where the kernel has those,
// which saves most page faults and TLB misses of large data structures. Unused huge pages are returned to the kernel.
//
// Shard: any thread.
#pragma once

#include <cstddef>

namespace weir::runtime {

inline constexpr size_t kSlabBytes = size_t{64} << 10;

// Returns kSlabBytes of uninitialized memory at a multiple of kSlabBytes.
void* allocate_slab();
void free_slab(void* slab);

}  // namespace weir::runtime
