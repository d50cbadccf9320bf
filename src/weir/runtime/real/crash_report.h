// Reads the report of a crashed child (format: crash_handler.h). The child is this program, so its frames are resolved with this
// process's symbol table.
#pragma once

#include <string_view>

#include "weir/runtime/child_process.h"

namespace weir::runtime {

// Accepts any bytes: a report may be cut short. The activity is the first one reported. Reads the program file, so call it
// through Offload. In a stripped program, frames have addresses only.
CrashReport parse_crash_report(std::string_view text);

}  // namespace weir::runtime
