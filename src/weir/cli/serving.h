// Support for the commands that run until a signal: `weir serve` and `weir sql run`.
#pragma once

#include <functional>
#include <string>

#include "weir/command/exit_code.h"
#include "weir/node/options.h"
#include "weir/runtime/real/process.h"

namespace weir::cli {

// Provides this process's statistics to a node.
class ServedProcess final : public node::Process {
 public:
  ServedProcess(runtime::RealProcess& process, int64_t started_ns) : process_(process), started_ns_(started_ns) {}
  node::ProcessStats stats() const override;
  Duration since_start() const override;

 private:
  runtime::RealProcess& process_;
  int64_t started_ns_;
};

LogLevel level_of(const std::string& word);

// serve_until_signal runs `serve` until SIGTERM or SIGINT requests a stop, and returns the exit code. A second signal exits
// immediately.
using Serve = std::function<runtime::Task<Result<void>>(runtime::StopToken stop)>;
runtime::Task<int> serve_until_signal(runtime::Environment& environment, runtime::RealProcess* process, const Serve* serve);

}  // namespace weir::cli
