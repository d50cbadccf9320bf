// The leader epochs of one log, and how much of them the leader-epoch-checkpoint file contains.
//
// Owner: Log::Core.
//
// Shard: runs on the log's shard.
//
// Invariants: the file may be out of date only from unsaved_from() on. The recovery point stays at or below that offset, so
// that recovery rebuilds the missing epochs from the batches.
#pragma once

#include <optional>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/runtime/task.h"
#include "weir/storage/leader_epoch_cache.h"
#include "weir/storage/log_files.h"

namespace weir::storage {

class LogEpochs {
 public:
  const LeaderEpochCache& cache() const { return cache_; }
  // Returns nullopt if the file is up to date.
  std::optional<Offset> unsaved_from() const { return unsaved_from_; }

  void assign(LeaderEpoch epoch, Offset start) {
    if (cache_.assign(epoch, start)) mark_unsaved(start);
  }
  void truncate_from_end(Offset end) {
    if (cache_.truncate_from_end(end)) mark_unsaved(end);
  }
  // These two operations do not require a write of the file, because loading the log repeats them.
  void truncate_from_start(Offset start) { cache_.truncate_from_start(start); }
  void clear() { cache_.clear(); }
  // Drops all epochs because the log restarts, empty, at `start`.
  void restart_at(Offset start);
  // Copies the epochs of `other`, which can differ from the saved ones only from `from` on.
  void adopt(const LogEpochs& other, Offset from);

  // A missing file is not an error. Errors: kMalformedFile; propagates disk errors.
  runtime::Task<Result<void>> load(const LogFiles& files);
  runtime::Task<Result<void>> save(const LogFiles& files);

 private:
  void mark_unsaved(Offset start);

  LeaderEpochCache cache_;
  std::optional<Offset> unsaved_from_;
};

}  // namespace weir::storage
