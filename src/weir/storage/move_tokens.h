// Decides which directory of a partition is current when an interrupted move between log directories has left two.
//
// A crash after the copy gets the partition's name, and before the source loses it, leaves both. Each move therefore has a random
// token, stored in the file `moving` of the source and the file `moved` of the copy. If the source stays current although the
// copy may already have the name, its token is prefixed with "stays ".
//
// Format: docs/formats/log-directory.md.
#pragma once

#include <optional>
#include <string>

#include "weir/base/error.h"
#include "weir/runtime/disk.h"
#include "weir/runtime/task.h"
#include "weir/storage/topic_partition.h"

namespace weir::storage {

// All paths are directories of a log.
runtime::Task<Result<void>> write_move_tokens(runtime::Disk& disk, std::string source, std::string copy, std::string token);
runtime::Task<Result<void>> mark_move_aborted(runtime::Disk& disk, std::string source);

// Returns kDelete or kStray if `other` supersedes `path`, and nullopt if the tokens do not show that.
runtime::Task<std::optional<DirectoryKind>> disposition_after_move(runtime::Disk& disk, std::string path, std::string other);

}  // namespace weir::storage
