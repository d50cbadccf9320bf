#include "weir/command/confirm.h"

#include <unistd.h>

#include <cstdio>

#include "weir/command/output.h"

namespace weir::command {

Result<bool> confirm(const std::string& question, bool assume_yes) {
  if (assume_yes) return true;
  flush_output();
  if (::isatty(STDIN_FILENO) != 1) {
    return fail(ErrorCode::kInvalidArgument,
                "cannot ask for confirmation because standard input is not a terminal; nothing was changed\n"
                "use --yes to proceed without confirmation");
  }
  std::fputs((question + " [y/N] ").c_str(), stderr);
  const int first = std::getchar();
  for (int next = first; next != '\n' && next != EOF;) next = std::getchar();
  return first == 'y' || first == 'Y';
}

}  // namespace weir::command
