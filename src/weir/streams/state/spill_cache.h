// Keeps the tables of a job across a clean stop, so that its next start neither replays the log nor spills again.
//
// Format: docs/formats/epoch-log.md. Only the release that wrote a cache reads it, so it may change freely.
//
// Invariants:
// - The epoch log remains the only durable state. Runs are not synced, so every block is verified before a table gets a row.
// - A cache is used at most once, and only while the files of the log are unchanged.
#pragma once

#include "weir/streams/state/recover.h"
#include "weir/streams/state/spill.h"

namespace weir::streams {

struct CachedJob {
  std::string dir;  // of the log
  LogCatalog catalog;
  std::vector<std::pair<Table*, Spiller*>> tables;  // in the order of `catalog`; null if the dataflow does not spill
  uint64_t memory_max = 0;                          // under a lower limit, the other tables may not fit into memory
};

// The tables must equal the log, which `progress` describes. Errors: kDeadlineExceeded, and those of Disk; no cache is left.
runtime::Task<Result<void>> save_spill_cache(runtime::Environment* env, CachedJob job, LogProgress progress, MonoTime deadline);
// Fills the empty tables. After an error they are unchanged, and the cache is deleted. Errors: kNotFound if there is none.
runtime::Task<Result<LogProgress>> load_spill_cache(runtime::Environment* env, CachedJob job);

}  // namespace weir::streams
