// Questions to the person at the terminal. What is asked goes to standard error, so that standard output stays for answers.
#pragma once

#include <string>

#include "weir/auth/secret.h"
#include "weir/base/error.h"

namespace weir::cli {

// Whether somebody can be asked: standard input is a terminal.
bool has_terminal();
// One line, as it is typed. Errors: kCancelled (it ended).
Result<std::string> prompt_line(const std::string& prompt);
// One that is not shown. Errors: kCancelled (Ctrl-C, Ctrl-D).
Result<auth::Secret> prompt_secret(const std::string& prompt);

}  // namespace weir::cli
