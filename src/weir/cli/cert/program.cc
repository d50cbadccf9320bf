#include "weir/cli/cert/program.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include <fmt/format.h>

namespace weir::cli {
namespace {

constexpr size_t kOutputTailBytes = 4096;

// Reads until end of file and returns the last kOutputTailBytes.
std::string read_output(int pipe) {
  std::string text;
  char buffer[kOutputTailBytes];
  for (;;) {
    const ssize_t count = ::read(pipe, buffer, sizeof buffer);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return text;
    text.append(buffer, static_cast<size_t>(count));
    if (text.size() > kOutputTailBytes) text.erase(0, text.size() - kOutputTailBytes);
  }
}

std::string last_line(std::string text) {
  while (text.ends_with('\n')) text.pop_back();
  return text.substr(text.rfind('\n') + 1);
}

}  // namespace

Result<void> run_program(const std::vector<std::string>& words) {
  std::vector<std::string> copy = words;
  std::vector<char*> arguments;
  for (std::string& word : copy) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  int output[2];
  if (::pipe2(output, O_CLOEXEC) != 0) return fail(ErrorCode::kUnavailable, std::generic_category().message(errno));
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&actions, output[1], STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, output[1], STDERR_FILENO);
  pid_t pid = 0;
  const int error = ::posix_spawnp(&pid, arguments[0], &actions, nullptr, arguments.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  ::close(output[1]);
  const std::string last_output = error == 0 ? last_line(read_output(output[0])) : std::string();
  ::close(output[0]);
  if (error == ENOENT) return fail(ErrorCode::kNotFound, fmt::format("{}: command not found", words.front()));
  if (error != 0)
    return fail(ErrorCode::kUnavailable, fmt::format("{}: {}", words.front(), std::generic_category().message(error)));
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return {};
  return fail(ErrorCode::kUnavailable, fmt::format("{} failed: {}", words.front(), last_output));
}

}  // namespace weir::cli
