// Asks the user to confirm an action that is hard to undo.
#pragma once

#include <string>

#include "weir/base/error.h"

namespace weir::command {

// Prints "question [y/N] " and reads the reply. Returns true without prompting if `assume_yes` (--yes) is set. Errors:
// kInvalidArgument if standard input is not a terminal; the message suggests --yes.
Result<bool> confirm(const std::string& question, bool assume_yes);

}  // namespace weir::command
