// The limits of a TopicLog. Only tests change them.
#pragma once

#include <cstddef>

#include "weir/base/time.h"

namespace weir::chain {

// Deliberate defects that the tests must detect.
struct PlantedBugs {
  bool counts_every_link = false;
  bool trusts_acknowledgement = false;  // no read-back
  bool returns_partial_frame = false;
  bool starts_at_log_start = false;
  bool trims_unnamed_base = false;  // trims to a cycle that has only begun
};

struct LogOptions {
  static constexpr size_t kPieceBytesMax = 512 << 10;

  size_t piece_bytes = kPieceBytesMax;
  Duration trim_delay = 60s;  // gives readers time to pass the records before a new base
  PlantedBugs planted = {};
};

}  // namespace weir::chain
