// Merges the small files of a table, and applies its position deletes.
//
// Invariants:
// - The rows of the table do not change. A file is left alone if an equality delete may apply to it, or if it may have a column
//   that Weir cannot read.
// - A merge at least doubles its largest file or fills a file, so a row is merged a logarithmic number of times.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "weir/lake/iceberg/table.h"

namespace weir::lake {

inline constexpr size_t kFilesPerMergeMin = 8;

struct MergeCandidate {
  FileNumber number = 0;
  int64_t bytes = 0;  // without its deleted rows
};

// The files that should become one file of at most `target_bytes` now. Pure.
std::vector<FileNumber> files_to_merge(std::vector<MergeCandidate> files, int64_t target_bytes);

enum class CompactionScope : uint8_t { kOwnFiles, kAllFiles };

// Makes at most one commit, for one partition, and returns whether it did. Errors: those of Table.
runtime::Task<Result<bool>> compact(Table* table, CompactionScope scope);

}  // namespace weir::lake
