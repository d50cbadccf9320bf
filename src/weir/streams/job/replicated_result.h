// The part of a Dataflow that a follower uses (job_follower.h). A job that follows another owner's epoch log fills the tables
// without running the dataflow, which must not change them, and calls Dataflow::on_restored() only if it takes over.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "weir/streams/state/table.h"

namespace weir::streams {

class ReplicatedResult {
 public:
  // The tables that readers see. They change atomically for each epoch.
  virtual std::vector<Table*> result_tables() { return {}; }
  // Called before a follower puts or erases (nullopt) a row of one of result_tables().
  virtual void before_replicated_row(const Table& table, std::string_view key, std::optional<std::string_view> row) {}
  // Called before a follower changes spillable result_tables() in steps. Readers must not see that until publish_replicated().
  virtual void begin_replicated_parts() {}
  // Called when result_tables() have reached `epoch`, also after they were loaded.
  virtual void publish_replicated(uint64_t epoch) {}

 protected:
  ~ReplicatedResult() = default;
};

}  // namespace weir::streams
