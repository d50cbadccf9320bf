// Fsyncs files that are known only by their paths.
#pragma once

#include <string>
#include <vector>

#include "weir/runtime/environment.h"

namespace weir::storage {

// Files that no longer exist are skipped. Many files are covered by one sync of `volume`, which holds them all.
//
// Errors: kUnavailable (out of file descriptors; try again). After any other error, the state of the files is unknown.
runtime::Task<Result<void>> sync_files_at(runtime::Environment& environment, runtime::Volume& volume,
                                          std::vector<std::string> paths);

}  // namespace weir::storage
