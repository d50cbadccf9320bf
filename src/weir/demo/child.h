// A child process of this program, which the demo starts, kills and restarts.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/error.h"

namespace weir::demo {

class Child {
 public:
  // Runs `weir ARGUMENTS` and appends its output to the file `log`. The child is killed when this process exits for any reason.
  // Errors: kUnavailable, kPermissionDenied.
  static Result<Child> start(const std::vector<std::string>& arguments, const std::string& log);
  Child(Child&& other) noexcept : pid_(std::exchange(other.pid_, -1)) {}
  Child& operator=(Child&& other) noexcept {
    std::swap(pid_, other.pid_);
    return *this;
  }
  ~Child();  // kills the process

  // Returns the ID of a running child of this process, such as a node's SQL process.
  std::optional<pid_t> find_child_pid() const;
  bool has_exited();
  // Sends `signal` and waits for the process to exit.
  void terminate(int signal);

 private:
  explicit Child(pid_t pid) : pid_(pid) {}
  pid_t pid_ = -1;
};

// Returns the first of `count` consecutive free loopback ports, searching upward from `preferred`.
uint16_t find_free_ports(uint16_t preferred, int count);

}  // namespace weir::demo
