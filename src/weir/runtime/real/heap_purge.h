// Moves the cost of freeing large values off the shards.
#pragma once

namespace weir::runtime {

// By default, the thread that frees a block of 8 MiB or more returns its pages to the kernel, which takes 0.1 s or more per GiB.
// After this call, a thread of jemalloc does that a moment later. No effect without jemalloc.
void purge_heap_in_background();

}  // namespace weir::runtime
