#include "weir/shell/history_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

#include "weir/base/split.h"
#include "weir/command/whole_file.h"

namespace weir::shell {
namespace {

constexpr size_t kHistoryBytesMax = 64 << 20;
constexpr mode_t kOwnFile = 0600;
constexpr mode_t kOwnFolder = 0700;

std::string as_line(std::string_view statement) {
  std::string line;
  for (const char c : statement) {
    if (c == '\n')
      line += "\\n";
    else if (c == '\\')
      line += "\\\\";
    else
      line += c;
  }
  return line + '\n';
}

std::string from_line(std::string_view line) {
  std::string statement;
  for (size_t i = 0; i < line.size(); ++i) {
    const bool is_marked = line[i] == '\\' && i + 1 < line.size();
    if (is_marked) ++i;
    statement += is_marked && line[i] == 'n' ? '\n' : line[i];
  }
  return statement;
}

bool write_file(const std::string& path, int how, std::string_view text) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | how, kOwnFile);
  if (file < 0) return false;
  const bool is_written = ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  ::close(file);
  return is_written;
}

void make_folders(const std::string& path) {
  for (size_t slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1))
    ::mkdir(path.substr(0, slash).c_str(), kOwnFolder);
}

}  // namespace

std::string default_history_file() {
  const char* const state = std::getenv("XDG_STATE_HOME");
  if (state != nullptr && state[0] == '/') return std::string(state) + "/weir/sql_history";
  const char* const home = std::getenv("HOME");
  return home == nullptr || home[0] != '/' ? "" : std::string(home) + "/.local/state/weir/sql_history";
}

std::vector<std::string> read_history(const std::string& path, size_t count_max) {
  const std::string text = command::read_whole_file(path, kHistoryBytesMax).value_or("");
  const std::vector<std::string_view> lines = nonempty_parts(text, "\n");
  const size_t first = lines.size() > count_max ? lines.size() - count_max : 0;
  if (lines.size() > 2 * count_max) {
    // Write a new file and rename it, so that a full disk does not destroy the history.
    const std::string fresh = path + ".new";
    const size_t kept_from = static_cast<size_t>(lines[first].data() - text.data());
    if (write_file(fresh, O_TRUNC, std::string_view(text).substr(kept_from)))
      (void)::rename(fresh.c_str(), path.c_str());
    else
      (void)::unlink(fresh.c_str());
  }
  std::vector<std::string> statements;
  for (size_t i = first; i < lines.size(); ++i) statements.push_back(from_line(lines[i]));
  return statements;
}

void append_history(const std::string& path, std::string_view statement) {
  make_folders(path);
  (void)write_file(path, O_APPEND, as_line(statement));
}

}  // namespace weir::shell
