#include "weir/runtime/real/local_socket.h"

#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace weir::runtime {

Result<SocketAddress> local_socket_address(const std::string& path) {
  SocketAddress address;
  auto& local = reinterpret_cast<sockaddr_un&>(address.storage);
  if (path.size() >= sizeof local.sun_path) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("socket path {} is too long; the maximum is {} bytes", path, sizeof local.sun_path - 1));
  }
  local.sun_family = AF_UNIX;
  std::memcpy(local.sun_path, path.c_str(), path.size() + 1);
  address.size = sizeof local;
  return address;
}

Result<int> open_local_socket(const std::string& path, const SocketOptions& options) {
  WEIR_TRY(const SocketAddress address, local_socket_address(path));
  struct stat there{};
  if (::lstat(path.c_str(), &there) == 0 && S_ISSOCK(there.st_mode)) ::unlink(path.c_str());
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  // No client can connect before listen(), so the mode is set in time.
  if (fd >= 0 && ::bind(fd, address.data(), address.size) == 0 && ::chmod(path.c_str(), S_IRUSR | S_IWUSR) == 0 &&
      ::listen(fd, options.backlog) == 0) {
    return fd;
  }
  const int error = errno;
  if (fd >= 0) ::close(fd);
  return fail(error == EACCES || error == EPERM ? ErrorCode::kPermissionDenied : ErrorCode::kInvalidArgument,
              fmt::format("cannot listen on {}: {}", path, std::strerror(error)));
}

}  // namespace weir::runtime
