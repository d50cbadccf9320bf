#include "weir/command/output.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <system_error>

#include <fmt/format.h>

#include "weir/codec/json_writer.h"
#include "weir/command/exit_code.h"
#include "weir/command/report.h"

namespace weir::command {
namespace {

int output_error = 0;  // errno of the first failed write; later output is discarded

// Always reports success to the caller; see output.h.
ssize_t write_or_remember(void* /*unused*/, const char* bytes, size_t count) {
  size_t done = 0;
  while (done < count && output_error == 0) {
    const ssize_t written = ::write(STDOUT_FILENO, bytes + done, count - done);
    if (written >= 0) {
      done += static_cast<size_t>(written);
    } else if (errno == EAGAIN) {
      pollfd room{STDOUT_FILENO, POLLOUT, 0};
      (void)::poll(&room, 1, -1);
    } else if (errno != EINTR) {
      output_error = errno;
    }
  }
  return static_cast<ssize_t>(count);
}

}  // namespace

void watch_output() {
  FILE* const watched =
      fopencookie(nullptr, "w", {.read = nullptr, .write = &write_or_remember, .seek = nullptr, .close = nullptr});
  if (watched == nullptr) return;  // out of memory: continue without tracking
  std::setvbuf(watched, nullptr, ::isatty(STDOUT_FILENO) == 1 ? _IOLBF : _IOFBF, BUFSIZ);
  stdout = watched;
}

bool flush_output() {
  std::fflush(stdout);
  return output_error == 0;
}

bool write_output(std::string_view text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
  return flush_output();
}

void print_json_line(codec::JsonWriter& json) {
  const std::string line = json.take_line();
  std::fwrite(line.data(), 1, line.size(), stdout);
}

int checked_exit_code(int code) {
  if (flush_output() || output_error == EPIPE) return code;
  report(fmt::format("cannot write to standard output: {}", std::generic_category().message(output_error)));
  return code == kDone ? kFailed : code;
}

}  // namespace weir::command
