// The CPU time of the calling thread. It is for statistics only: a result or a decision that depended on it would not be
// reproducible in the simulator.
#pragma once

#include <cstdint>

namespace weir {

uint64_t thread_cpu_ns();
// Makes thread_cpu_ns() return 0 on this thread, so that the messages of a simulation depend only on its seed.
void disable_thread_cpu_time();

}  // namespace weir
