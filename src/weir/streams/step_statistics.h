// The work and the state of one step of a running plan, for EXPLAIN ANALYZE and SHOW STATISTICS.
#pragma once

#include <cstdint>

namespace weir::streams {

struct StepStatistics {
  // Since the plan was started. An update is two rows.
  uint64_t input_rows = 0;
  uint64_t output_rows = 0;
  uint64_t cpu_ns = 0;
  // Current values.
  uint64_t state_rows = 0;
  uint64_t memory_bytes = 0;
  uint64_t spilled_bytes = 0;
  bool has_open_window = false;  // it holds rows until their window closes; not in the reports to other members
};

}  // namespace weir::streams
