// The part of a Dataflow through which its job measures, limits and frees its memory (dataflow_memory.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/state/table.h"

namespace weir::streams {

class MemoryConsumer {
 public:
  virtual const std::string& name() const = 0;
  virtual std::vector<Table*> tables() = 0;
  // The tables that may be moved to disk before the next call, which may belong to the same epoch.
  virtual std::vector<Table*> spillable_tables() { return {}; }
  // Those of them that should be moved to disk even if memory is not short.
  virtual std::vector<Table*> tables_to_spill_now() { return {}; }

  // The memory used outside the tables, plus the amount by which they will grow when this epoch is published.
  virtual size_t pending_bytes() const { return 0; }
  // Sets the maximum size of each internal buffer. Called before the first epoch.
  virtual void limit_buffers(size_t bytes) {}
  // Sets the size above which the intermediate rows of an epoch should go to spillable tables. It may change between any two
  // calls, and is SIZE_MAX if nothing can be spilled within an epoch.
  virtual void limit_epoch(size_t bytes) {}
  // Called after the last epoch. Frees the state that neither readers nor a sink writer need; tables() then returns fewer tables.
  virtual void release_state() {}
  // The size of the tables that release_state() frees.
  virtual size_t releasable_bytes() const { return 0; }
  // Returns a value while the backlog of unsent output is so large that the job should pause reading. The value increases as the
  // backlog drains.
  virtual std::optional<uint64_t> backlog_progress() const { return std::nullopt; }

 protected:
  ~MemoryConsumer() = default;
};

}  // namespace weir::streams
