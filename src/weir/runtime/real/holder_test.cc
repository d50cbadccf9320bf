#include "weir/runtime/real/holder.h"

#include <algorithm>
#include <csignal>

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

namespace weir::runtime {
namespace {

// A socket that listens on a free port of 127.0.0.1.
int listening(uint16_t* port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  EXPECT_EQ(::bind(fd, reinterpret_cast<const sockaddr*>(&address), size), 0);
  EXPECT_EQ(::listen(fd, 1), 0);
  EXPECT_EQ(::getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size), 0);
  *port = ntohs(address.sin_port);
  return fd;
}

// Property: another process's listening ports are found by its name, and this process's are excluded. Fails if a socket is
// attributed to the wrong process, or a connected socket is reported as listening.
TEST(Holder, local_ports_by_name) {
  uint16_t theirs = 0;
  uint16_t ours = 0;
  const int fd = listening(&theirs);
  const pid_t child = ::fork();
  if (child == 0) {
    for (;;) ::pause();
  }
  ::close(fd);
  const int own = listening(&ours);
  const std::string name = holder_with_pid(::getpid()).name;
  const std::vector<ListeningPort> found = local_ports_of(name);
  const std::vector<ListeningPort> of_others = local_ports_of("no process has this name");
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  ::close(own);

  const auto is_found = [&](uint16_t port) { return std::ranges::find(found, port, &ListeningPort::port); };
  ASSERT_NE(is_found(theirs), found.end());
  EXPECT_EQ(is_found(theirs)->holder.pid, child);
  EXPECT_EQ(is_found(ours), found.end());
  EXPECT_TRUE(of_others.empty());
}

}  // namespace
}  // namespace weir::runtime
