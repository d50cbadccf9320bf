// Controls the heap of this process: its limit, and how it returns memory to the kernel.
#pragma once

#include <cstdint>

#include "weir/runtime/executor.h"

namespace weir::runtime {

// Limits the memory that this process may allocate (RLIMIT_DATA). No effect under sanitizers, which map terabytes.
//
// The kernel also counts address space whose pages jemalloc has returned, so the limit follows the size of that space.
class HeapLimit final : private Timer {
 public:
  // Allows `bytes` more than the process has now. 0: no limit.
  HeapLimit(Executor& executor, uint64_t bytes);

 private:
  void on_fire() override;

  Executor& shard_;
  uint64_t bytes_ = 0;
  uint64_t inherited_bytes_ = 0;  // the limit with which the process was started
  uint64_t applied_bytes_ = 0;
};

// Moves the cost of freeing large values off the shards.
//
// By default, the thread that frees a block of 8 MiB or more returns its pages to the kernel, which takes 0.1 s or more per GiB.
// After this call, a thread of jemalloc does that a moment later. No effect without jemalloc.
void purge_heap_in_background();

}  // namespace weir::runtime
