#include "weir/command/whole_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include <fmt/format.h>

#include "weir/base/text_file.h"

namespace weir::command {

namespace {

std::unexpected<Error> cannot_read(const std::string& name, int error) {
  const ErrorCode code = error == ENOENT   ? ErrorCode::kNotFound
                         : error == EACCES ? ErrorCode::kPermissionDenied
                                           : ErrorCode::kDiskError;
  return fail(code, fmt::format("cannot read {}: {}", name, std::generic_category().message(error)));
}

Result<std::string> read_to_end(int fd, const std::string& name, size_t bytes_max) {
  std::string text;
  char buffer[64 * 1024];
  for (;;) {
    const ssize_t count = ::read(fd, buffer, sizeof buffer);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return cannot_read(name, errno);
    if (count == 0) return text;
    text.append(buffer, static_cast<size_t>(count));
    if (text.size() > bytes_max)
      return fail(ErrorCode::kOutputTooLarge, fmt::format("{} is larger than {} bytes", name, bytes_max));
  }
}

}  // namespace

Result<std::string> read_whole_file(const std::string& path, size_t bytes_max) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return cannot_read(path, errno);
  Result<std::string> text = read_to_end(fd, path, bytes_max);
  ::close(fd);
  return text;
}

Result<std::string> read_text_file(const std::string& path, size_t bytes_max) {
  WEIR_TRY(std::string bytes, read_whole_file(path, bytes_max));
  Result<std::string> text = text_of_file(bytes);
  if (!text) return fail(text.error().within(path));
  return text;
}

Result<std::string> read_text_input(size_t bytes_max) {
  constexpr const char* kName = "standard input";
  WEIR_TRY(std::string bytes, read_to_end(STDIN_FILENO, kName, bytes_max));
  Result<std::string> text = text_of_file(bytes);
  if (!text) return fail(text.error().within(kName));
  return text;
}

}  // namespace weir::command
