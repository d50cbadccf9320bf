// The readable contents of a segment: its .log file, the written size, and its offset and time indexes.
//
// Owner: Segment, which writes them. SegmentReader only reads and caches.
//
// Shard: runs on the log's shard.
//
// Format: docs/formats/segment.md, docs/formats/indexes.md.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/storage/file_cache.h"
#include "weir/storage/segment_files.h"
#include "weir/storage/sparse_index.h"

namespace weir::storage {

struct SegmentData {
  SegmentData(FileCache& cache, const std::string& directory, Offset base) : files(cache), dir(directory), base_offset(base) {}

  std::string path(std::string_view suffix) const;
  runtime::Task<Result<std::shared_ptr<runtime::File>>> log_file(runtime::OpenMode mode = runtime::OpenMode::kReadWrite) {
    return files.get(log_handle, path(kLogSuffix), mode);
  }

  FileCache& files;
  const std::string& dir;
  Offset base_offset;
  std::string_view mark;  // .deleted, .cleaned, .swap or empty; appended to each file name
  FileCache::Handle log_handle;
  int64_t written_bytes = 0;
  OffsetIndex offset_index;
  TimeIndex time_index;
};

}  // namespace weir::storage
