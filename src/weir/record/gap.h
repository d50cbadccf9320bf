// A placeholder batch for a range of offsets without records.
#pragma once

#include "weir/base/bytes.h"
#include "weir/base/ids.h"

namespace weir::record {

// Returns an empty batch, like one from which compaction removed all records, so that a reader advances past it. It covers the
// offsets from `from` to `end`, or as many of them as one batch can.
SharedBytes batch_without_records(Offset from, Offset end, LeaderEpoch epoch);

}  // namespace weir::record
