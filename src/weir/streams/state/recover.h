// Brings tables back to the last whole epoch that a directory of epoch files holds.
//
// Format   docs/formats/epoch-log.md
// Rules    - what a crash tore off the end is cut; later files go with it
//          - a frame that cannot be read although a later one says that it was on disk is damage: nothing is changed then
// Errors   kMalformedFile (damage, missing files), kInvalidArgument (a part whose stored state is of another plan, or has none),
//          kUnsupportedFeature (written by a later version), and those of Disk.
#pragma once

#include <string>
#include <vector>

#include "weir/runtime/environment.h"
#include "weir/streams/state/epoch_record.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

struct Recovered {
  uint64_t epoch = 0;  // 0: nothing was stored
  TimestampUs watermark = kNoTime;
  TimestampUs now = 0;                              // when it ended
  std::vector<StoredPosition> positions;            // sources are numbered as in the catalogue that was asked for
  std::vector<StoppedDataflow> stopped;             // so are parts
  std::vector<TimestampUs> source_watermarks = {};  // by source
  // Where the log goes on.
  std::vector<uint64_t> files;  // numbers, ascending, without a gap
  uint64_t size_bytes = 0;      // of the last one
  size_t images = 0;            // ranges in turn that the last one has an image of
};

std::string epoch_file_name(uint64_t number);

// `tables` are those of `wanted`, in its order, and empty.
runtime::Task<Result<Recovered>> recover(runtime::Environment& env, std::string dir, const LogCatalog* wanted,
                                         const std::vector<Table*>* tables);

}  // namespace weir::streams
