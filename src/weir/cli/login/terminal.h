// Terminal prompts. They are written to standard error, so that standard output contains only results.
#pragma once

#include <string>

#include "weir/auth/secret.h"
#include "weir/base/error.h"

namespace weir::cli {

// Returns whether standard input is a terminal.
bool has_terminal();
// Reads one line. Errors: kCancelled at end of input.
Result<std::string> prompt_line(const std::string& prompt);
// Reads one line without echo. Errors: kCancelled on Ctrl-C or Ctrl-D.
Result<auth::Secret> prompt_secret(const std::string& prompt);

}  // namespace weir::cli
