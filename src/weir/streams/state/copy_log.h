// Copies an epoch log in order to split a job. Each of the two jobs then restores its own tables and ignores the others.
#pragma once

#include <string>

#include "weir/runtime/disk.h"

namespace weir::streams {

// No job may write to `from` during the copy. `to` is an empty directory; the copy is durable afterwards. Propagates disk errors.
runtime::Task<Result<void>> copy_epoch_log(runtime::Disk* disk, std::string from, std::string to);

}  // namespace weir::streams
