#include "weir/runtime/real/child_launcher.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "weir/runtime/real/crash_handler.h"
#include "weir/runtime/real/crash_report.h"
#include "weir/runtime/real/process_link.h"
#include "weir/runtime/wait_queue.h"

namespace weir::runtime {
namespace {

constexpr int kChildLinkFd = 3;
constexpr int kChildReportFd = 4;
constexpr off_t kChildCounterBytes = sizeof(uint64_t);
constexpr size_t kCrashReportBytesMax = 64 << 10;
constexpr Duration kReapPause = 1ms;  // a process closes its files shortly before it can be reaped

class OwnedFd {
 public:
  explicit OwnedFd(int fd) : fd_(fd) {}
  OwnedFd(const OwnedFd&) = delete;
  OwnedFd& operator=(const OwnedFd&) = delete;
  ~OwnedFd() {
    if (fd_ >= 0) ::close(fd_);
  }
  int get() const { return fd_; }
  int release() { return std::exchange(fd_, -1); }

 private:
  int fd_;
};

// The same file under a number that no dup2 in the child overwrites.
OwnedFd above_child_fds(int fd) {
  const OwnedFd original(fd);
  return OwnedFd(fd < 0 ? -1 : ::fcntl(fd, F_DUPFD_CLOEXEC, kChildReportFd + 1));
}

// Null after an error.
SharedCounter map_child_counter(int input) {
  void* const address = ::mmap(nullptr, kChildCounterBytes, PROT_READ | PROT_WRITE, MAP_SHARED, input, 0);
  if (address == MAP_FAILED) return nullptr;
  return {static_cast<std::atomic<uint64_t>*>(address), [](void* mapped) { ::munmap(mapped, kChildCounterBytes); }};
}

std::string read_to_end(int fd) {
  std::string text;
  char buffer[4096];
  for (ssize_t count = 0; (count = ::read(fd, buffer, sizeof buffer)) > 0;) text.append(buffer, static_cast<size_t>(count));
  return text;
}

std::string describe_wait_status(int status) {
  if (!WIFSIGNALED(status)) return fmt::format("exited with code {}", WEXITSTATUS(status));
  const char* const name = ::sigabbrev_np(WTERMSIG(status));
  if (name == nullptr) return fmt::format("was terminated by signal {}", WTERMSIG(status));
  return fmt::format("was terminated by SIG{}", name);
}

std::unexpected<Error> launch_failure(int error) {
  return fail(ErrorCode::kUnavailable, "cannot start a process: " + std::generic_category().message(error));
}

class RealChild final : public ChildProcess {
 public:
  RealChild(RealLoop& loop, Offload& offload, pid_t pid, int link, SharedCounter counter, int report)
      : loop_(loop), offload_(offload), pid_(pid), link_(loop, link, std::move(counter)), report_(loop, report) {}
  ~RealChild() override {
    if (is_reaped_) return;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }

  int64_t pid() const override { return pid_; }
  ProcessLink& link() override { return link_; }
  void abort() override { send_signal(SIGABRT); }
  void kill() override { send_signal(SIGKILL); }

  Task<ChildExit> wait() override {
    const std::string report = co_await read_report();
    int status = 0;
    pid_t reaped = 0;
    while ((reaped = ::waitpid(pid_, &status, WNOHANG)) == 0) (void)co_await sleep_until(loop_, loop_.now() + kReapPause);
    is_reaped_ = true;
    // A process that was started with SIGCHLD ignored gets no status.
    ChildExit exit{.is_success = status == 0 && report.empty(),
                   .description = reaped < 0 ? "exited" : describe_wait_status(status)};
    if (!report.empty()) exit.crash = co_await offload_.run(loop_, [&report] { return parse_crash_report(report); });
    co_return exit;
  }

 private:
  // Until it is reaped, the pid cannot be another process's.
  void send_signal(int signal) const {
    if (!is_reaped_) ::kill(pid_, signal);
  }

  // The pipe ends when the child exits.
  Task<std::string> read_report() {
    std::string report;
    while (report_.is_open()) {
      char buffer[1024];
      const ssize_t count = ::read(report_.fd(), buffer, sizeof buffer);
      if (count == 0 || (count < 0 && errno != EAGAIN)) break;
      if (count < 0) (void)co_await report_.ready(FdWatch::kRead);
      if (count > 0 && report.size() < kCrashReportBytesMax) report.append(buffer, static_cast<size_t>(count));
    }
    co_return report;
  }

  RealLoop& loop_;
  Offload& offload_;
  const pid_t pid_;
  bool is_reaped_ = false;
  RealProcessLink link_;
  FdWatch report_;
};

Result<pid_t> spawn_own_program(std::vector<std::string>& arguments, int input, int link, int report) {
  std::vector<char*> argv;
  argv.reserve(arguments.size() + 1);
  for (std::string& argument : arguments) argv.push_back(argument.data());
  argv.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, link, kChildLinkFd);
  ::posix_spawn_file_actions_adddup2(&actions, report, kChildReportFd);
  ::posix_spawn_file_actions_addclosefrom_np(&actions, kChildReportFd + 1);
  pid_t pid = 0;
  // /proc/self/exe is this version of the program even after an upgrade has replaced the file.
  const int error = ::posix_spawn(&pid, "/proc/self/exe", &actions, nullptr, argv.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return launch_failure(error);
  return pid;
}

}  // namespace

Task<Result<std::unique_ptr<ChildProcess>>> RealChildLauncher::launch() {
  const OwnedFd input = above_child_fds(::memfd_create("weir-child-input", MFD_CLOEXEC));
  if (input.get() < 0 || ::ftruncate(input.get(), kChildCounterBytes) != 0 ||
      ::pwrite(input.get(), input_.data(), input_.size(), kChildCounterBytes) != std::ssize(input_))
    co_return launch_failure(errno);
  SharedCounter counter = map_child_counter(input.get());
  if (counter == nullptr) co_return launch_failure(errno);
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0) co_return launch_failure(errno);
  OwnedFd link(ends[0]);
  const OwnedFd child_link = above_child_fds(ends[1]);
  if (child_link.get() < 0 || ::pipe2(ends, O_NONBLOCK | O_CLOEXEC) != 0) co_return launch_failure(errno);
  OwnedFd report(ends[0]);
  const OwnedFd child_report = above_child_fds(ends[1]);
  if (child_report.get() < 0) co_return launch_failure(errno);
  WEIR_CO_TRY(const pid_t pid, spawn_own_program(arguments_, input.get(), child_link.get(), child_report.get()));
  co_return std::make_unique<RealChild>(loop_, offload_, pid, link.release(), std::move(counter), report.release());
}

std::optional<Bytes> attach_to_parent(const char* name) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  int type = 0;
  socklen_t size = sizeof type;
  if (::getsockopt(kChildLinkFd, SOL_SOCKET, SO_TYPE, &type, &size) != 0 || type != SOCK_SEQPACKET) return std::nullopt;
  // A parent that exited before the first call has closed the link.
  pollfd link{.fd = kChildLinkFd, .events = 0, .revents = 0};
  if (::poll(&link, 1, 0) > 0) return std::nullopt;
  ::prctl(PR_SET_NAME, name);
  // Ctrl-C and service managers signal every process of the group, but the parent decides the order of a shutdown.
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) ::signal(signal, SIG_IGN);
  const OwnedFd score(::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC));
  if (score.get() >= 0) (void)!::write(score.get(), "1000", 4);
  install_crash_handler(kChildReportFd);
  ::lseek(STDIN_FILENO, kChildCounterBytes, SEEK_SET);
  return to_bytes(read_to_end(STDIN_FILENO));
}

std::unique_ptr<ProcessLink> link_to_parent(RealLoop& loop) {
  SharedCounter counter = map_child_counter(STDIN_FILENO);
  WEIR_ASSERT(counter != nullptr, errno);
  return std::make_unique<RealProcessLink>(loop, ::fcntl(kChildLinkFd, F_DUPFD_CLOEXEC, 0), std::move(counter));
}

}  // namespace weir::runtime
