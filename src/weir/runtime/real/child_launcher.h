// Starts this program again as a child process, and sets up the child's side.
//
// The child inherits standard output and standard error. Its standard input is a file that holds the link's counter and `input`,
// file descriptor 3 is the link (process_link.h), and 4 is a pipe for the crash report (crash_handler.h). All others are closed.
//
// Shard: the main thread's, because the kernel kills the child when the thread that started it exits.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/runtime/child_process.h"
#include "weir/runtime/offload.h"
#include "weir/runtime/real/loop.h"

namespace weir::runtime {

class RealChildLauncher final : public ChildLauncher {
 public:
  // `arguments` include the program name. `loop` and `offload` outlive every child.
  RealChildLauncher(RealLoop& loop, Offload& offload, std::vector<std::string> arguments, Bytes input)
      : loop_(loop), offload_(offload), arguments_(std::move(arguments)), input_(std::move(input)) {}

  Task<Result<std::unique_ptr<ChildProcess>>> launch() override;

 private:
  RealLoop& loop_;
  Offload& offload_;
  std::vector<std::string> arguments_;
  Bytes input_;
};

// The first call of a child, before it starts a thread. From here on the process is killed when its parent exits, ignores SIGINT,
// SIGTERM and SIGHUP, reports crashes, and is the first choice of the kernel's OOM killer. `name` is shown by ps and top.
// Returns the launcher's input; nothing if no launcher started this process, or its parent has exited.
std::optional<Bytes> attach_to_parent(const char* name);

// The child's side of the link, once for each shard.
std::unique_ptr<ProcessLink> link_to_parent(RealLoop& loop);

}  // namespace weir::runtime
