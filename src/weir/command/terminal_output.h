// Record text on standard output: escaped for a terminal, byte for byte for a pipe or a file.
#pragma once

#include <string>

namespace weir::command {

bool is_output_terminal();

// `text` as it may be written to standard output (base/terminal_text.h).
std::string text_for_output(std::string text);
std::string json_for_output(std::string json);

}  // namespace weir::command
