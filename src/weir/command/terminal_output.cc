#include "weir/command/terminal_output.h"

#include <unistd.h>

#include <utility>

#include "weir/base/terminal_text.h"

namespace weir::command {

bool is_output_terminal() {
  static const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
  return is_terminal;
}

std::string text_for_output(std::string text) { return is_output_terminal() ? escape_controls(text) : std::move(text); }

std::string json_for_output(std::string json) { return is_output_terminal() ? escape_controls_in_json(json) : std::move(json); }

}  // namespace weir::command
