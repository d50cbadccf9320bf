// Recovers tables to the last complete epoch in a directory of epoch files.
//
// A torn tail is truncated, and later files are deleted. An unreadable frame is corruption if a later frame shows that it was
// durable; in that case recovery fails and changes nothing.
//
// Format: docs/formats/epoch-log.md.
//
// Errors: kMalformedFile for corruption or missing files; kInvalidArgument for a dataflow whose stored state is missing or
// belongs to a different plan; kUnsupportedFeature for a log of a later release. Also propagates errors from Disk.
#pragma once

#include <string>
#include <vector>

#include "weir/base/callback.h"
#include "weir/runtime/environment.h"
#include "weir/streams/state/epoch_record.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

struct Recovered {
  uint64_t epoch = 0;  // 0 if nothing was stored
  TimestampUs watermark = kNoTime;
  TimestampUs now = 0;                              // the wall clock at the end of the epoch
  std::vector<StoredPosition> positions;            // sources are indexed as in the expected catalog
  std::vector<StoppedDataflow> stopped;             // dataflows are indexed as in the expected catalog
  std::vector<TimestampUs> source_watermarks = {};  // indexed by source
  // The point at which the log continues.
  std::vector<uint64_t> files;  // consecutive file numbers, ascending
  uint64_t size_bytes = 0;      // the size of the last file
  size_t images = 0;            // the number of key-range snapshots in the last cycle
  CycleBytes bytes = {};
};

std::string epoch_file_name(uint64_t number);

// Does one step of spilling if the recovered rows need too much memory. Returns true if it should be called again. May be empty.
using RecoverySpill = Callback<Result<bool>>;

// `tables` must be empty and in the order of `expected`.
runtime::Task<Result<Recovered>> recover(runtime::Environment& env, std::string dir, const LogCatalog* expected,
                                         const std::vector<Table*>* tables, RecoverySpill spill = {});
// Like recover(), without changing any file. No job may write to the directory.
runtime::Task<Result<LogProgress>> read_epoch_files(runtime::Environment& env, std::string dir, const LogCatalog* expected,
                                                    const std::vector<Table*>* tables, RecoverySpill spill);
// Sets the files of `recovered`, whose epoch is known to be the last frame in the directory.
runtime::Task<Result<Recovered>> find_log_end(runtime::Disk* disk, std::string dir, Recovered recovered);
// Finds the point at which recover() would continue the log, without changing any file.
runtime::Task<Result<Recovered>> validate_epoch_files(runtime::Environment& env, std::string dir);

}  // namespace weir::streams
