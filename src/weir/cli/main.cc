#include "weir/cli/command_list.h"
#include "weir/cli/sql_child.h"
#include "weir/command/command_line.h"
#include "weir/command/own_process.h"

int main(int argc, char** argv) {
  const int64_t started_ns = weir::command::monotonic_ns();
  if (argc == 2 && argv[1] == weir::cli::kSqlChildArgument) return weir::cli::sql_child_main(started_ns);
  return weir::command::run_command_line(weir::cli::command_list(), {argv, argv + argc}, started_ns);
}
