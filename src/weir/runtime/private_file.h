// Writes files that only the process's user can read, for keys and secrets.
#pragma once

#include <string>

#include "weir/runtime/disk.h"

namespace weir::runtime {

// Like write_file_atomically, but the file has mode 0600 before any byte is written. A simulated disk has no modes.
Task<Result<void>> write_private_file(Disk& disk, std::string path, Bytes content);

}  // namespace weir::runtime
