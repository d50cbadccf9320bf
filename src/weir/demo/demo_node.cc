#include "weir/demo/demo_node.h"

#include <signal.h>

#include <fmt/format.h>

#include "weir/command/node_client.h"
#include "weir/command/whole_file.h"
#include "weir/http/fetch.h"
#include "weir/runtime/wait_queue.h"

namespace weir::demo {

using command::NodeClient;
using command::read_whole_file;

namespace {

constexpr Duration kStartMax = 60s;
constexpr Duration kReadyPollInterval = 2ms;
constexpr Duration kProcessPollInterval = 25ms;
constexpr size_t kLogBytesMax = 64 << 20;
constexpr size_t kLogTailBytes = 2000;

}  // namespace

Task<Result<Duration>> DemoNode::start(runtime::StopToken stop) {
  runtime::Executor& executor = env_.executor;
  WEIR_CO_TRY(child_, Child::start(arguments_, log_));
  const MonoTime began = executor.now();
  for (;;) {
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kReadyPollInterval, stop));
    const Deadline soon = Deadline::at(executor.now() + 1s);
    const auto response =
        co_await http::fetch(env_, http_, {.method = "GET", .target = "/readyz", .fields = {}, .body = ""}, soon);
    if (response && response->status == 200) co_return executor.now() - began;
    if (child_->has_exited()) co_return fail(ErrorCode::kUnavailable, fmt::format("weir exited during startup:\n{}", log_tail()));
    if (executor.now() - began > kStartMax)
      co_return fail(ErrorCode::kUnavailable, fmt::format("weir is not ready after a minute:\n{}", log_tail()));
  }
}

void DemoNode::terminate(int signal) {
  if (child_) child_->terminate(signal);
}

Task<Result<void>> DemoNode::kill_sql_process(runtime::StopToken stop) {
  WEIR_CO_TRY(const pid_t pid, co_await wait_for_sql_process(0, stop));
  ::kill(pid, SIGKILL);
  WEIR_CO_CHECK(co_await wait_for_sql_process(pid, stop));
  co_return Result<void>();
}

Task<Result<pid_t>> DemoNode::wait_for_sql_process(pid_t old, runtime::StopToken stop) {
  runtime::Executor& executor = env_.executor;
  const MonoTime give_up = executor.now() + kStartMax;
  while (child_ && !child_->has_exited() && executor.now() < give_up) {
    const std::optional<pid_t> pid = child_->find_child_pid();
    if (pid && *pid != old) co_return *pid;
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kProcessPollInterval, stop));
  }
  co_return fail(ErrorCode::kUnavailable, fmt::format("weir has no SQL process:\n{}", log_tail()));
}

Task<Result<std::string>> DemoNode::post(std::string target, std::string body) {
  http::Client client(env_, http::Url::of(http_));
  co_return co_await NodeClient{env_, client}.call("POST", std::move(target), std::move(body), "application/sql");
}

std::string DemoNode::url(std::string_view path) const { return fmt::format("http://localhost:{}{}", http_.port, path); }

std::string DemoNode::log_tail() const {
  const Result<std::string> log = read_whole_file(log_, kLogBytesMax);
  if (!log) return log.error().message();
  return log->substr(log->size() > kLogTailBytes ? log->size() - kLogTailBytes : 0);
}

}  // namespace weir::demo
