#include "weir/command/report.h"

#include <poll.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include <fmt/format.h>

#include "weir/base/split.h"
#include "weir/base/terminal_text.h"

namespace weir::command {
namespace {

constexpr std::string_view kIndent = "      ";

bool is_coloured() {
  static const bool coloured = isatty(STDERR_FILENO) == 1 && std::getenv("NO_COLOR") == nullptr;
  return coloured;
}

void print_sentence(std::string_view colour, std::string_view before, std::string_view untrusted) {
  // Errors and warnings quote records, names and the responses of servers.
  const std::string escaped = escape_controls(untrusted);
  std::string_view rest = escaped;
  const std::string_view first = take_part(rest, '\n');
  std::string text = is_coloured() ? fmt::format("{}{}{}\x1b[0m\n", colour, before, first) : fmt::format("{}{}\n", before, first);
  while (!rest.empty()) text += fmt::format("{}{}\n", kIndent, take_part(rest, '\n'));
  std::fputs(text.c_str(), stderr);
}

std::string_view hint_for(ErrorCode code) {
  switch (code) {
    case ErrorCode::kAddressInUse: return "choose another port with --port N, or stop that process";
    case ErrorCode::kLocked: return "choose another directory with --data-dir DIR, or stop that process";
    case ErrorCode::kPermissionDenied: return "choose a writable directory with --data-dir DIR, or change the owner with chown -R";
    case ErrorCode::kNoSpace: return "free some space on that disk, or choose another directory with --data-dir DIR";
    default: return "";
  }
}

}  // namespace

void report(std::string_view sentence, bool has_place) { print_sentence("\x1b[31m", has_place ? "" : "weir: ", sentence); }

void report_warning(std::string_view sentence) { print_sentence("\x1b[33m", "warning: ", sentence); }

void report_hint(std::string_view sentence) { print_sentence("\x1b[2m", "", sentence); }

void report(const Error& error) {
  std::string sentence = error.message().empty() ? error.describe() : error.message();
  const std::string_view hint = hint_for(error.code());
  if (!hint.empty() && sentence.find('\n') == std::string::npos) sentence += fmt::format("\n{}", hint);
  report(sentence);
}

bool is_reader_gone(int descriptor) {
  pollfd watched{descriptor, 0, 0};
  return ::poll(&watched, 1, 0) == 1 && (watched.revents & (POLLERR | POLLHUP)) != 0;
}

}  // namespace weir::command
