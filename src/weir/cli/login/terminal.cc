#include "weir/cli/login/terminal.h"

#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "weir/base/utf8.h"

namespace weir::cli {
namespace {

constexpr char kInterrupt = 3;
constexpr char kEnd = 4;
constexpr char kBackspace = 8;
constexpr char kKillLine = 21;
constexpr char kDelete = 127;

// Disables echo and line editing for its lifetime. Ctrl-C is read as a key, so that the terminal is always restored.
class HiddenInput {
 public:
  HiddenInput() {
    ::tcgetattr(STDIN_FILENO, &before_);
    termios now = before_;
    now.c_lflag &= ~static_cast<tcflag_t>(ECHO | ICANON | ISIG);
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &now);
  }
  ~HiddenInput() {
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &before_);
    std::fputc('\n', stderr);
  }
  HiddenInput(const HiddenInput&) = delete;
  HiddenInput& operator=(const HiddenInput&) = delete;

  // Returns kEnd at end of input.
  static char next_key() {
    char key = kEnd;
    while (::read(STDIN_FILENO, &key, 1) < 0 && errno == EINTR) {
    }
    return key;
  }

 private:
  termios before_{};
};

void print_prompt(const std::string& prompt) {
  std::fputs(prompt.c_str(), stderr);
  std::fflush(stderr);
}

void drop_last_character(std::string& text) {
  while (!text.empty() && is_utf8_continuation(text.back())) text.pop_back();
  if (!text.empty()) text.pop_back();
}

}  // namespace

bool has_terminal() { return ::isatty(STDIN_FILENO) == 1; }

Result<std::string> prompt_line(const std::string& prompt) {
  print_prompt(prompt);
  std::string text;
  for (int next = std::getchar(); next != '\n'; next = std::getchar()) {
    if (next == EOF) return fail(ErrorCode::kCancelled, "no input was given");
    text += static_cast<char>(next);
  }
  return text;
}

Result<auth::Secret> prompt_secret(const std::string& prompt) {
  const HiddenInput hidden;  // before the prompt, so that an immediate reply is hidden too
  print_prompt(prompt);
  std::string text;
  for (;;) {
    const char key = HiddenInput::next_key();
    if (key == '\n' || key == '\r') return auth::Secret(std::move(text));
    if (key == kInterrupt || key == kEnd) return fail(ErrorCode::kCancelled, "no password was given");
    if (key == kBackspace || key == kDelete)
      drop_last_character(text);
    else if (key == kKillLine)
      text.clear();
    else
      text += key;
  }
}

}  // namespace weir::cli
