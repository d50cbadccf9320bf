// Keeps the SQL process running: starts it on first use, logs its crashes and restarts it.
//
// Owner: SqlService.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - At most one process runs, and launches are at least kLaunchInterval apart.
// - No process is launched before start() or after stop().
#pragma once

#include <memory>

#include "weir/node/sql/sql_instance.h"

namespace weir::node {

class SqlSupervisor {
 public:
  static constexpr Duration kLaunchInterval = 1s;
  // How long a request waits for a restart.
  static constexpr Duration kAcquireWaitMax = 5s;

  // If `launcher` is null, SQL is disabled on this node.
  SqlSupervisor(runtime::Environment environment, runtime::ChildLauncher* launcher)
      : environment_(environment), launcher_(launcher), tasks_(environment.executor) {}

  // `start` is sent to every launched process, with the current nodes and crash history added. The references must outlive the
  // supervisor.
  void start(server::Services& services, const auth::AccessControl& access_control, RegisteredNodes& nodes, ChildStart start);
  // Starts the process and keeps it running from now on.
  void request_start() { start_requested_.set(); }
  // Completes when the process has exited. Safe to call more than once.
  Task<void> stop();
  // Ends a process that stop() is waiting for. Its next start recovers as after a crash.
  void kill();

  // Returns the running process, starting it if necessary. Its engine may still be recovering. Errors: kUnavailable.
  Task<Result<std::shared_ptr<SqlInstance>>> acquire();
  // Returns the running process once its engine is ready, or null after `within`. Does not start the process.
  Task<std::shared_ptr<SqlInstance>> wait_for_engine(Duration within);
  // Returns the running process, or null if none is running, such as between a crash and the restart.
  const std::shared_ptr<SqlInstance>& current() const { return current_; }

  // Returns true if SQL has never been used, in which case no objects exist.
  bool is_unused() const { return launcher_ != nullptr && !start_requested_.is_set(); }
  bool is_stopping() const { return stopping_.stop_requested(); }
  uint64_t restarts() const { return restarts_; }
  // Returns the total CPU time of the current and all previous processes.
  double cpu_seconds() const { return past_cpu_seconds_ + (current_ == nullptr ? 0 : current_->stats().cpu_seconds); }
  // See EngineReader::watcher_token().
  const std::shared_ptr<const void>& watcher_token() const { return watcher_token_; }

 private:
  static Task<void> supervise(SqlSupervisor* self);
  Task<void> run_process();
  void report(const SqlInstance& instance, const runtime::ChildExit& exit);

  runtime::Environment environment_;
  runtime::ChildLauncher* const launcher_;
  std::optional<SqlInstanceContext> context_;
  ChildStart start_;
  CrashHistory crashes_;
  std::shared_ptr<SqlInstance> current_;
  std::string launch_error_;  // error from the last launch
  uint64_t launches_ = 0;
  uint64_t restarts_ = 0;
  bool is_killed_ = false;
  double past_cpu_seconds_ = 0;
  runtime::Event start_requested_;
  runtime::WaitQueue state_changed_;
  const std::shared_ptr<const void> watcher_token_ = std::make_shared<char>();
  runtime::StopSource stopping_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::node
