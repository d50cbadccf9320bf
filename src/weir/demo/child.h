// Another process of this program: the demo starts it, kills it, and starts it again.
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
  // Runs `weir ARGUMENTS`; what it prints is added to the file `log`. It ends when this process does, however that ends.
  // Errors: kUnavailable, kPermissionDenied.
  static Result<Child> start(const std::vector<std::string>& arguments, const std::string& log);
  Child(Child&& other) noexcept : pid_(std::exchange(other.pid_, -1)) {}
  Child& operator=(Child&& other) noexcept {
    std::swap(pid_, other.pid_);
    return *this;
  }
  ~Child();  // kills it

  pid_t pid() const { return pid_; }
  // A child of that process that has not exited, such as the SQL process of a node.
  std::optional<pid_t> find_own_child() const;
  bool has_ended();
  // Sends `signal` and waits for the end.
  void end(int signal);

 private:
  explicit Child(pid_t pid) : pid_(pid) {}
  pid_t pid_ = -1;
};

// The first of `count` ports of this machine's loopback, one after the other, that are free: `wanted`, else another.
uint16_t free_ports_from(uint16_t wanted, int count);

}  // namespace weir::demo
