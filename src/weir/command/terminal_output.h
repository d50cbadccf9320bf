// Prepares record data for standard output. It is escaped for a terminal, and unchanged for a pipe or a file.
#pragma once

#include <string>

namespace weir::command {

bool is_output_terminal();

// Returns `text` in a form that is safe to write to standard output (base/terminal_text.h).
std::string text_for_output(std::string text);
std::string json_for_output(std::string json);

}  // namespace weir::command
