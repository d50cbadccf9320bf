// The demo's node: a child process that is started, killed and restarted with the same directory and ports.
//
// Owner: the command.
//
// Shard: confined to a single shard.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/demo/child.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"

namespace weir::demo {

class DemoNode {
 public:
  // `arguments` start the node, `http` is its HTTP address, and `log` is its log file.
  DemoNode(runtime::Environment& env, std::vector<std::string> arguments, runtime::Endpoint http, std::string log)
      : env_(env), arguments_(std::move(arguments)), http_(std::move(http)), log_(std::move(log)) {}

  // Waits until the node is ready and returns its startup time. Errors: kUnavailable, with the end of its log, if it exits or is
  // not ready within a minute.
  Task<Result<Duration>> start(runtime::StopToken stop);
  // Sends SIGKILL.
  void kill() { terminate(9); }
  void terminate(int signal);
  // Sends SIGKILL to the node's SQL process and waits for its replacement. Errors: kUnavailable.
  Task<Result<void>> kill_sql_process(runtime::StopToken stop);

  // Posts SQL to the node and returns the response body. Propagates errors from NodeClient::call().
  Task<Result<std::string>> post(std::string target, std::string body);
  const runtime::Endpoint& http() const { return http_; }
  std::string url(std::string_view path) const;

 private:
  // Waits for a SQL process other than `old`.
  Task<Result<pid_t>> wait_for_sql_process(pid_t old, runtime::StopToken stop);
  std::string log_tail() const;

  runtime::Environment& env_;
  std::vector<std::string> arguments_;
  runtime::Endpoint http_;
  std::string log_;
  std::optional<Child> child_;
};

}  // namespace weir::demo
