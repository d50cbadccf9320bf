// The exit codes of all commands.
#pragma once

namespace weir::command {

enum ExitCode : int { kDone = 0, kFailed = 1, kUsage = 2 };  // kUsage also covers configuration errors

}  // namespace weir::command
