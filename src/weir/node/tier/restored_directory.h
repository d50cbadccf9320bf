// Writes the files of the node that weir tier restore formats.
//
// Invariants: a marker file is written first and meta.properties last. In between, a node refuses the directory, and another
// restore may empty it.
#pragma once

#include "weir/node/options.h"
#include "weir/node/tier/restore_plan.h"

namespace weir::node {

class RestoredDirectory {
 public:
  RestoredDirectory(runtime::Environment& env, const NodeOptions& options)
      : env_(env), options_(options), dir_(options.logs.dirs.front()) {}

  // Changes nothing. Errors: kAlreadyExists unless the directories are empty, or left by an interrupted restore.
  runtime::Task<Result<void>> check();
  // Locks, marks and empties the directory. Errors: as above; kLocked.
  runtime::Task<Result<void>> prepare();
  runtime::Task<Result<void>> write(const TierRestorePlan& plan);

 private:
  runtime::Task<Result<void>> write_log(const metadata::Topic& topic, PartitionIndex index,
                                        const std::vector<tier::SavedRecord>& records);
  runtime::Task<Result<void>> write_offsets(const TierRestorePlan& plan);
  runtime::Task<Result<void>> write_share_states(const TierRestorePlan& plan);
  runtime::Task<Result<void>> write_metadata(const TierRestorePlan& plan);
  std::string path_of(std::string_view name) const { return dir_ + "/" + std::string(name); }

  runtime::Environment& env_;
  const NodeOptions& options_;
  const std::string dir_;
  std::unique_ptr<runtime::FileLock> lock_;
};

}  // namespace weir::node
