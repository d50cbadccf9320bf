#include "weir/demo/child.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include <fmt/format.h>

#include "weir/command/proc_files.h"

namespace weir::demo {
namespace {

constexpr int kPortsTried = 2000;
constexpr size_t kParentPidField = 4;  // of /proc/PID/stat

bool is_free(uint16_t port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  (void)::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in at{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  const bool bound = ::bind(fd, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0;
  ::close(fd);
  return bound;
}

}  // namespace

Result<Child> Child::start(const std::vector<std::string>& arguments, const std::string& log) {
  std::vector<std::string> words{"weir"};
  words.insert(words.end(), arguments.begin(), arguments.end());
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  const int output = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (output < 0)
    return fail(ErrorCode::kPermissionDenied, fmt::format("cannot write {}: {}", log, std::generic_category().message(errno)));
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid == 0) {
    // Only async-signal-safe calls are allowed between fork and exec.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(1);
    ::setpgid(0, 0);  // Ctrl-C goes only to the parent, which stops the child cleanly
    sigset_t none;
    ::sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    ::dup2(output, STDOUT_FILENO);
    ::dup2(output, STDERR_FILENO);
    ::execv("/proc/self/exe", argv.data());
    ::_exit(127);
  }
  const int error = errno;
  ::close(output);
  if (pid < 0)
    return fail(ErrorCode::kUnavailable, fmt::format("cannot start another process: {}", std::generic_category().message(error)));
  return Child(pid);
}

Child::~Child() { terminate(SIGKILL); }

std::optional<pid_t> Child::find_child_pid() const {
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end; entry != end && !error; entry.increment(error)) {
    const auto pid = static_cast<pid_t>(std::strtol(entry->path().filename().c_str(), nullptr, 10));
    const std::string stat = pid > 0 ? command::proc_text(entry->path() / "stat") : "";
    if (!stat.empty() && !stat.contains(") Z ") && std::cmp_equal(command::stat_field(stat, kParentPidField), pid_)) return pid;
  }
  return std::nullopt;
}

bool Child::has_exited() {
  if (pid_ > 0 && ::waitpid(pid_, nullptr, WNOHANG) == pid_) pid_ = -1;
  return pid_ <= 0;
}

void Child::terminate(int signal) {
  if (pid_ <= 0) return;
  ::kill(pid_, signal);
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
  pid_ = -1;
}

uint16_t find_free_ports(uint16_t preferred, int count) {
  for (int i = 0; i < kPortsTried; ++i) {
    const uint16_t port = preferred + static_cast<uint16_t>(i * count);
    int free = 0;
    while (free < count && is_free(static_cast<uint16_t>(port + free))) ++free;
    if (free == count) return port;
  }
  return preferred;
}

}  // namespace weir::demo
