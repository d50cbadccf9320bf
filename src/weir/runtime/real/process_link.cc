#include "weir/runtime/real/process_link.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <system_error>

#include "weir/runtime/real/stream.h"
#include "weir/runtime/wait_queue.h"

namespace weir::runtime {
namespace {

// Fewer wake-ups for large fetches and results. The kernel caps it at net.core.wmem_max.
constexpr int kLinkStreamBufferBytes = 1 << 20;
// The link holds a few hundred unaccepted streams. A burst of more waits for the other process.
constexpr Duration kLinkFullPause = 10ms;
constexpr int kLinkFullAttemptsMax = 500;

// A message of one byte with room for one file descriptor.
struct DescriptorMessage {
  DescriptorMessage() {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control;
    header.msg_controllen = sizeof control;
  }
  DescriptorMessage(const DescriptorMessage&) = delete;
  DescriptorMessage& operator=(const DescriptorMessage&) = delete;

  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
  msghdr header{};
};

// Returns 0 or errno.
int send_descriptor(int link, int fd) {
  DescriptorMessage message;
  cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN(sizeof fd);
  std::memcpy(CMSG_DATA(rights), &fd, sizeof fd);
  return ::sendmsg(link, &message.header, MSG_NOSIGNAL) < 0 ? errno : 0;
}

// Returns this process's end of a new stream, or -errno.
int open_link_stream(int link) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0) return -errno;
  for (const int end : ends) ::setsockopt(end, SOL_SOCKET, SO_SNDBUF, &kLinkStreamBufferBytes, sizeof kLinkStreamBufferBytes);
  const int error = send_descriptor(link, ends[1]);
  ::close(ends[1]);
  if (error == 0) return ends[0];
  ::close(ends[0]);
  return -error;
}

// Returns a file descriptor or -errno; -EPIPE when the other process has closed the link.
int receive_descriptor(int link) {
  DescriptorMessage message;
  const ssize_t count = ::recvmsg(link, &message.header, MSG_CMSG_CLOEXEC);
  if (count <= 0) return count == 0 ? -EPIPE : -errno;
  const cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
  // The kernel drops a file descriptor that this process has no room for.
  if (rights == nullptr || rights->cmsg_type != SCM_RIGHTS || rights->cmsg_len != CMSG_LEN(sizeof(int))) return -EMFILE;
  int fd = -1;
  std::memcpy(&fd, CMSG_DATA(rights), sizeof fd);
  return fd;
}

std::unexpected<Error> link_failure(int error) {
  const bool has_exited = error == EPIPE || error == ECONNRESET || error == ECONNREFUSED || error == ENOTCONN;
  if (has_exited) return fail(ErrorCode::kConnectionClosed);
  return fail(ErrorCode::kUnavailable, "cannot open a socket between the processes: " + std::generic_category().message(error));
}

}  // namespace

Task<Result<std::unique_ptr<Stream>>> RealProcessLink::connect() {
  for (int attempt = 1;; ++attempt) {
    if (!watch_.is_open()) co_return fail(ErrorCode::kConnectionClosed);
    const int fd = open_link_stream(watch_.fd());
    if (fd >= 0) co_return std::make_unique<RealStream>(loop_, fd);
    if (-fd != EAGAIN || attempt == kLinkFullAttemptsMax) co_return link_failure(-fd);
    (void)co_await sleep_until(loop_, loop_.now() + kLinkFullPause);
  }
}

Task<Result<std::unique_ptr<Stream>>> RealProcessLink::accept() {
  while (watch_.is_open()) {
    const int fd = receive_descriptor(watch_.fd());
    if (fd >= 0) co_return std::make_unique<RealStream>(loop_, fd);
    if (-fd != EAGAIN) co_return link_failure(-fd);
    (void)co_await watch_.ready(FdWatch::kRead);
  }
  co_return fail(ErrorCode::kConnectionClosed);
}

}  // namespace weir::runtime
