// The node that a demo plays on: a process of this program that is started, killed and started again on the same directory and
// ports.
//
// Owner    the command. Shard    one.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/demo/child.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"

namespace weir::demo {

using runtime::Task;

class DemoNode {
 public:
  // `arguments` start the node, whose pages are at `http`; it writes its log to `log`.
  DemoNode(runtime::Environment& env, std::vector<std::string> arguments, runtime::Endpoint http, std::string log)
      : env_(env), arguments_(std::move(arguments)), http_(std::move(http)), log_(std::move(log)) {}

  // Resolves when the node serves, with how long that took. Errors: kUnavailable, with the end of its log, when it ended instead.
  Task<Result<Duration>> start(runtime::StopToken stop);
  // SIGKILL: nothing is put in order.
  void kill() { end(9); }
  void end(int signal);
  // Sends SIGKILL to the node's SQL process. Resolves when the node has started another one. Errors: kUnavailable.
  Task<Result<void>> kill_sql_process(runtime::StopToken stop);

  // What the node answers to SQL. Errors: those of NodeContext::ask.
  Task<Result<std::string>> post(std::string target, std::string body);
  const runtime::Endpoint& http() const { return http_; }
  std::string url(std::string_view path) const;

 private:
  // Waits for a SQL process other than `old`.
  Task<Result<pid_t>> await_sql_process(pid_t old, runtime::StopToken stop);
  std::string log_tail() const;

  runtime::Environment& env_;
  std::vector<std::string> arguments_;
  runtime::Endpoint http_;
  std::string log_;
  std::optional<Child> child_;
};

}  // namespace weir::demo
