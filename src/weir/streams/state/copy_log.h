// Copies an epoch log in order to split a job, or to rename its sources and dataflows. After a split, each of the two jobs
// restores its own tables and ignores the others.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "weir/runtime/disk.h"

namespace weir::streams {

struct LogCatalog;

struct LogRenames {
  using Replacement = std::pair<std::string, std::string>;  // the old and the new text
  std::vector<Replacement> names;                           // of sources and dataflows, applied in order
  std::map<std::string, Replacement> plans;                 // a part of the plan text, by the new name of the dataflow
};

// Returns `name` after all of `renames.names`.
std::string renamed(std::string name, const LogRenames& renames);
void rename_in_catalog(LogCatalog& catalog, const LogRenames& renames);
// Returns a whole catalog frame with the new names. Errors: those of parse_log_catalog().
Result<Bytes> renamed_catalog_frame(ByteView body, const LogRenames& renames);

// No job may write to `from` during the copy. `to` is an empty directory; the copy is durable afterwards. `renames` may be null.
// Propagates disk errors.
runtime::Task<Result<void>> copy_epoch_log(runtime::Disk* disk, std::string from, std::string to,
                                           const LogRenames* renames = nullptr);

}  // namespace weir::streams
