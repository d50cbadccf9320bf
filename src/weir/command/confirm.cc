#include "weir/command/confirm.h"

#include <signal.h>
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
  // A command that handles Ctrl-C itself blocks these signals, and its event loop does not run during the prompt.
  sigset_t interrupts;
  sigset_t before;
  sigemptyset(&interrupts);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&interrupts, signal);
  pthread_sigmask(SIG_UNBLOCK, &interrupts, &before);
  const int first = std::getchar();
  for (int next = first; next != '\n' && next != EOF;) next = std::getchar();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return first == 'y' || first == 'Y';
}

}  // namespace weir::command
