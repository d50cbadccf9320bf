// A question to the person at the terminal, before something that takes long to undo.
#pragma once

#include <string>

#include "weir/base/error.h"

namespace weir::command {

// Asks "question [y/N] " and waits for the answer; true at once when `assume_yes` (--yes). Errors: kInvalidArgument when standard
// input is no terminal, with a sentence that names --yes.
Result<bool> confirm(const std::string& question, bool assume_yes);

}  // namespace weir::command
