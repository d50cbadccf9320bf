// Identifies the cause of a warning, so that the warnings of several objects can be reported as one finding.
#pragma once

#include <cstdint>
#include <string>

namespace weir::engine {

// It is not redacted for the caller, so its texts must not be shown.
struct WarningCause {
  size_t warning = 0;      // an index into the object's warnings
  std::string key;         // equal for the same last record, or the same failure
  std::string topic = {};  // of that record, if known
  int64_t count = 0;       // of omitted rows or of gaps; 0 for a failure
  bool is_inherited = false;
};

}  // namespace weir::engine
