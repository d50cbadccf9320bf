// Runs an external program and waits for it.
#pragma once

#include <string>
#include <vector>

#include "weir/base/error.h"

namespace weir::cli {

// `words` is the argument vector; the program is looked up in PATH. Errors: kNotFound if the program does not exist; kUnavailable
// if it fails, with the last line of the program's output as the message.
Result<void> run_program(const std::vector<std::string>& words);

}  // namespace weir::cli
