// Applies the journal that a crash left in a log directory. It runs before any log is loaded.
//
// Invariants:
// - Only the newest segment of a log is written. Older ones were fsynced at their roll, and may have been compacted since.
// - Valid batches are never replaced by others, in case a program that ignores the journal has used the directory meanwhile.
// - Entries are removed only after their segments are fsynced, so a crash during the replay loses nothing.
// - A damaged or missing journal leaves kCorruptJournalFile behind.
#pragma once

#include <string>

#include "weir/runtime/environment.h"

namespace weir::storage {

// After a clean shutdown, a journal is obsolete and is only removed. Errors: kMalformedFile; propagates disk errors.
runtime::Task<Result<void>> replay_journal(runtime::Environment& environment, runtime::Volume& volume, std::string directory,
                                           bool was_clean);

// Whether a replay has found a damaged or missing journal, and the operator has not deleted the evidence yet.
runtime::Task<Result<bool>> has_corrupt_journal(runtime::Disk& disk, std::string directory);

}  // namespace weir::storage
