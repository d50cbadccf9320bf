#include "weir/demo/demo_node.h"

#include <signal.h>

#include <fmt/format.h>

#include "weir/command/node_client.h"
#include "weir/command/whole_file.h"
#include "weir/runtime/wait_queue.h"

namespace weir::demo {

using command::NodeContext;
using command::read_whole_file;

namespace {

constexpr Duration kStartMax = 60s;
constexpr Duration kLookInterval = 2ms;
constexpr Duration kProcessLookInterval = 25ms;
constexpr size_t kLogBytesMax = 64 << 20;
constexpr size_t kLastWordsBytes = 2000;

}  // namespace

Task<Result<Duration>> Stage::start(runtime::StopToken stop) {
  runtime::Executor& executor = env_.executor;
  Result<Child> child = Child::start(arguments_, log_);
  if (!child) co_return fail(child.error());
  child_ = std::move(*child);
  const MonoTime began = executor.now();
  for (;;) {
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kLookInterval, stop));
    const Deadline soon = Deadline::at(executor.now() + 1s);
    const auto answer = co_await http::fetch(env_, http_, {.method = "GET", .target = "/readyz", .fields = {}, .body = ""}, soon);
    if (answer && answer->status == 200) co_return executor.now() - began;
    if (child_->has_ended()) co_return fail(ErrorCode::kUnavailable, fmt::format("weir ended at its start:\n{}", last_words()));
    if (executor.now() - began > kStartMax)
      co_return fail(ErrorCode::kUnavailable, fmt::format("weir is not ready after a minute:\n{}", last_words()));
  }
}

void Stage::end(int signal) {
  if (child_) child_->end(signal);
}

Task<Result<void>> Stage::kill_sql_process(runtime::StopToken stop) {
  WEIR_CO_TRY(const pid_t pid, co_await await_sql_process(0, stop));
  ::kill(pid, SIGKILL);
  WEIR_CO_CHECK(co_await await_sql_process(pid, stop));
  co_return Result<void>();
}

Task<Result<pid_t>> Stage::await_sql_process(pid_t old, runtime::StopToken stop) {
  runtime::Executor& executor = env_.executor;
  const MonoTime give_up = executor.now() + kStartMax;
  while (child_ && !child_->has_ended() && executor.now() < give_up) {
    const std::optional<pid_t> pid = child_->find_own_child();
    if (pid && *pid != old) co_return *pid;
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kProcessLookInterval, stop));
  }
  co_return fail(ErrorCode::kUnavailable, fmt::format("weir has no SQL process:\n{}", last_words()));
}

Task<Result<std::string>> Stage::post(std::string target, std::string body) {
  co_return co_await NodeContext{env_, http_}.ask("POST", std::move(target), std::move(body), "application/sql");
}

std::string Stage::url(std::string_view path) const { return fmt::format("http://localhost:{}{}", http_.port, path); }

std::string Stage::last_words() const {
  const Result<std::string> log = read_whole_file(log_, kLogBytesMax);
  if (!log) return log.error().message();
  return log->substr(log->size() > kLastWordsBytes ? log->size() - kLastWordsBytes : 0);
}

}  // namespace weir::demo
