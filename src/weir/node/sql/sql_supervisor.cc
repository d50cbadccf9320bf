#include "weir/node/sql/sql_supervisor.h"

#include <fmt/format.h>

#include "weir/sql/masked_sql.h"

namespace weir::node {
namespace {

// A statement's literals may be passwords.
std::string describe_crash_activity(const runtime::CrashReport& crash) {
  switch (crash.kind) {
    case Activity::Kind::kNone: return "";
    case Activity::Kind::kObject: return fmt::format(" while executing \"{}\"", crash.name);
    case Activity::Kind::kStatement: return " while executing the statement: " + sql::masked_sql(crash.name);
  }
  return "";
}

std::unexpected<Error> sql_unavailable(std::string message) {
  return fail(Error(ErrorCode::kUnavailable, std::move(message)).with(SqlState::kCannotConnectNow));
}

}  // namespace

void SqlSupervisor::start(server::Services& services, const auth::AccessControl& access_control, RegisteredNodes& nodes,
                          ChildStart start) {
  WEIR_ASSERT(launcher_ != nullptr && !context_);
  context_.emplace(environment_, services, access_control, nodes, state_changed_);
  start_ = std::move(start);
  tasks_.spawn(&SqlSupervisor::supervise, this);
}

Task<void> SqlSupervisor::stop() {
  stopping_.request_stop();
  if (current_ != nullptr) current_->request_stop();
  (void)co_await tasks_.join();
}

void SqlSupervisor::kill() {
  WEIR_ASSERT(is_stopping());
  is_killed_ = true;
  if (current_ != nullptr) current_->kill();
}

Task<Result<std::shared_ptr<SqlInstance>>> SqlSupervisor::acquire() {
  if (launcher_ == nullptr) co_return sql_unavailable("SQL is not enabled on this node");
  request_start();
  const Deadline deadline = Deadline::at(environment_.executor.now() + kAcquireWaitMax);
  for (Result<void> woken; woken && current_ == nullptr;)
    woken = co_await state_changed_.wait(environment_.executor, deadline, stopping_.token());
  if (is_stopping()) co_return sql_unavailable("the node is stopping");
  if (current_ != nullptr) co_return current_;
  co_return sql_unavailable(launch_error_.empty() ? "the SQL process is restarting" : "SQL is unavailable: " + launch_error_);
}

Task<std::shared_ptr<SqlInstance>> SqlSupervisor::wait_for_engine(Duration within) {
  const Deadline deadline = Deadline::at(environment_.executor.now() + within);
  while (current_ == nullptr || !current_->is_ready()) {
    const Result<void> woken = co_await state_changed_.wait(environment_.executor, deadline, stopping_.token());
    if (!woken) co_return nullptr;
  }
  co_return current_;
}

Task<void> SqlSupervisor::supervise(SqlSupervisor* self) {
  runtime::Executor& executor = self->environment_.executor;
  const runtime::StopToken stop = self->stopping_.token();
  (void)co_await self->start_requested_.wait(executor, Deadline::never(), stop);
  while (!stop.stop_requested()) {
    const MonoTime launched = executor.now();
    co_await self->run_process();
    (void)co_await runtime::sleep_until(executor, launched + kLaunchInterval, stop);
  }
}

Task<void> SqlSupervisor::run_process() {
  Result<std::unique_ptr<runtime::ChildProcess>> process = co_await launcher_->launch();
  if (!process) {
    if (launch_error_ != process.error().message()) environment_.log.error("SQL is unavailable: {}", process.error().message());
    launch_error_ = process.error().message();
    co_return;
  }
  launch_error_.clear();
  const auto instance = std::make_shared<SqlInstance>(*context_, std::move(*process), ++launches_);
  environment_.log.info("started the SQL process (pid {})", instance->pid());
  start_.membership = context_->nodes.take();
  start_.crashed = crashes_.objects_to_pause();
  start_.rejected = crashes_.rejected_statements(environment_.executor.now());
  co_await instance->start(start_);
  current_ = instance;
  state_changed_.notify_all();
  if (is_stopping()) instance->request_stop();

  const runtime::ChildExit exit = co_await instance->wait();
  current_ = nullptr;
  past_cpu_seconds_ += instance->stats().cpu_seconds;
  if (instance->is_ready()) crashes_.reset_paused();
  report(*instance, exit);
  // The restart does not wait for Kafka requests of the old process.
  tasks_.spawn([](std::shared_ptr<SqlInstance> ended) -> Task<void> { co_await ended->close(); }, instance);
}

void SqlSupervisor::report(const SqlInstance& instance, const runtime::ChildExit& exit) {
  if (is_stopping() && (exit.is_success || is_killed_)) return;
  const Logger& log = environment_.log;
  const runtime::CrashReport& crash = exit.crash;
  log.error("the SQL process (pid {}) {}{}", instance.pid(), exit.description, describe_crash_activity(crash));
  for (const std::string& line : crash.backtrace) log.error("  {}", line);
  if (is_stopping()) return;
  ++restarts_;
  if (!crashes_.record(exit, environment_.executor.now())) return;
  if (crash.kind == Activity::Kind::kObject) {
    log.warning("pausing \"{}\" after repeated crashes; ALTER ... RESUME resumes it", crash.name);
  } else {
    log.warning("rejecting the statement for {} minutes after repeated crashes", CrashHistory::kRejectionTime / 1min);
  }
}

}  // namespace weir::node
