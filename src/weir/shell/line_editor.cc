#include "weir/shell/line_editor.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <clocale>
#include <cstdio>

#include <histedit.h>

#include "weir/base/utf8.h"
#include "weir/command/table.h"
#include "weir/command/text_width.h"
#include "weir/shell/history_file.h"

namespace weir::shell {
namespace {

constexpr size_t kWordsShownMax = 200;
constexpr size_t kWidthUnknown = 80;

size_t characters_of(std::string_view text) {
  size_t count = 0;
  for (; !text.empty(); ++count) text.remove_prefix(first_character(text).bytes);
  return count;
}

std::string common_beginning(const std::vector<std::string>& words) {
  std::string common = words.front();
  for (const std::string& word : words) {
    const auto [end, other] = std::ranges::mismatch(common, word);
    common.erase(end, common.end());
  }
  // Do not split a UTF-8 character.
  while (!common.empty() && !is_utf8(common)) common.pop_back();
  return common;
}

// Formats the words in columns, as a shell does.
std::string list_of(const std::vector<std::string>& words) {
  const size_t count = std::min(words.size(), kWordsShownMax);
  std::vector<std::string> shown;
  size_t widest = 1;
  for (size_t i = 0; i < count; ++i) {
    shown.push_back(command::printable(words[i]));
    widest = std::max(widest, command::columns_of(shown[i]) + 2);
  }
  const size_t width = std::max(command::terminal_width(), kWidthUnknown / 2);
  const size_t in_line = std::max<size_t>(1, width / widest);
  const size_t lines = (count + in_line - 1) / in_line;
  std::string text = "\n";
  for (size_t line = 0; line < lines; ++line) {
    for (size_t i = line; i < count; i += lines) {
      text += shown[i];
      if (i + lines < count) text.append(widest - command::columns_of(shown[i]), ' ');
    }
    text += '\n';
  }
  if (count < words.size()) text += "... and more\n";
  return text;
}

}  // namespace

struct LineEditor::Library {
  EditLine* line = nullptr;
  History* history = nullptr;
  std::string file;
  Completer complete;
  std::string prompt;
  bool is_interrupted = false;

  static Library& of(EditLine* line) {
    void* self = nullptr;
    el_get(line, EL_CLIENTDATA, &self);
    return *static_cast<Library*>(self);
  }
  static char* show_prompt(EditLine* line) { return of(line).prompt.data(); }

  static unsigned char interrupt(EditLine* line, int /*key*/) {
    of(line).is_interrupted = true;
    std::fputs("^C", stdout);
    return CC_EOF;
  }

  // Terminal signals are disabled during editing, so Ctrl-Z is handled here.
  static unsigned char suspend(EditLine* line, int /*key*/) {
    el_set(line, EL_PREP_TERM, 0);
    std::fputc('\n', stdout);
    std::fflush(stdout);
    ::kill(0, SIGTSTP);
    el_set(line, EL_PREP_TERM, 1);
    return CC_REDISPLAY;
  }

  static unsigned char tab(EditLine* line, int /*key*/) {
    const LineInfo* const now = el_line(line);
    const std::string_view before(now->buffer, static_cast<size_t>(now->cursor - now->buffer));
    const std::string_view after(now->cursor, static_cast<size_t>(now->lastchar - now->cursor));
    // If more input is already pending, the text was pasted, and its tabs are whitespace.
    pollfd more{STDIN_FILENO, POLLIN, 0};
    const bool is_pasted = ::poll(&more, 1, 0) == 1;
    if (is_pasted || before.find_first_not_of(" \t") == std::string_view::npos) {
      el_insertstr(line, is_pasted ? " " : "  ");
      return CC_REFRESH;
    }
    const Completions completions = of(line).complete(before, after);
    if (completions.words.empty()) return CC_ERROR;
    const std::string_view typed = before.substr(before.size() - completions.prefix_length);
    const std::string common = common_beginning(completions.words);
    const bool is_only = completions.words.size() == 1;
    if (is_only || common.size() > typed.size()) {
      const bool goes_on = common.ends_with('.') || common.ends_with('(') || after.starts_with(' ');
      el_deletestr(line, static_cast<int>(characters_of(typed)));
      el_insertstr(line, (common + (is_only && !goes_on ? " " : "")).c_str());
      return CC_REFRESH;
    }
    std::fputs(list_of(completions.words).c_str(), stdout);
    std::fflush(stdout);
    return CC_REDISPLAY;
  }
};

LineEditor::LineEditor(std::string history_file, Completer complete) : library_(std::make_unique<Library>()) {
  // Statements are UTF-8 regardless of the locale.
  if (std::setlocale(LC_CTYPE, "C.UTF-8") == nullptr) std::setlocale(LC_CTYPE, "");
  Library& library = *library_;
  library.file = std::move(history_file);
  library.complete = std::move(complete);
  HistEvent event;
  library.history = history_init();
  history(library.history, &event, H_SETSIZE, static_cast<int>(kHistoryMax));
  history(library.history, &event, H_SETUNIQUE, 1);
  if (!library.file.empty()) {
    for (const std::string& statement : read_history(library.file, kHistoryMax))
      history(library.history, &event, H_ENTER, statement.c_str());
  }

  // Pass the descriptors explicitly: command/output.h replaces stdout with a stream that has none.
  library.line = el_init_fd("weir", stdin, stdout, stderr, STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO);
  EditLine* const line = library.line;
  el_set(line, EL_CLIENTDATA, &library);
  el_set(line, EL_PROMPT, &Library::show_prompt);
  el_set(line, EL_SIGNAL, 1);
  el_set(line, EL_EDITOR, "emacs");
  el_set(line, EL_HIST, history, library.history);
  el_set(line, EL_SETTY, "-d", "-isig", nullptr);
  // el_set would leak a copy of each text.
  el_wset(line, EL_ADDFN, L"weir-complete", L"complete the word", &Library::tab);
  el_wset(line, EL_ADDFN, L"weir-interrupt", L"discard the line", &Library::interrupt);
  el_wset(line, EL_ADDFN, L"weir-suspend", L"suspend the shell", &Library::suspend);
  el_set(line, EL_BIND, "^R", "em-inc-search-prev", nullptr);
  el_set(line, EL_BIND, "\\e[1;5C", "em-next-word", nullptr);
  el_set(line, EL_BIND, "\\e[1;5D", "ed-prev-word", nullptr);
  el_source(line, nullptr);  // ~/.editrc may select vi mode
  el_set(line, EL_BIND, "^I", "weir-complete", nullptr);
  el_set(line, EL_BIND, "^C", "weir-interrupt", nullptr);
  el_set(line, EL_BIND, "^Z", "weir-suspend", nullptr);
}

LineEditor::~LineEditor() {
  el_end(library_->line);
  history_end(library_->history);
}

LineEditor::Line LineEditor::read(const std::string& prompt) {
  library_->prompt = prompt;
  library_->is_interrupted = false;
  std::fflush(stdout);
  el_set(library_->line, EL_PREP_TERM, 1);  // before the prompt, or an immediate Ctrl-D or Ctrl-R is lost
  int count = 0;
  const char* const typed = el_gets(library_->line, &count);
  if (library_->is_interrupted || typed == nullptr || count <= 0) {
    std::fputc('\n', stdout);
    return {.end = library_->is_interrupted ? End::kInterrupt : End::kEndOfFile, .text = {}};
  }
  std::string text(typed);
  while (text.ends_with('\n') || text.ends_with('\r')) text.pop_back();
  return {.end = End::kLine, .text = std::move(text)};
}

void LineEditor::add_to_history(const std::string& statement) {
  if (statement.empty() || statement.starts_with(' ')) return;
  HistEvent event;
  history(library_->history, &event, H_ENTER, statement.c_str());
  if (!library_->file.empty()) append_history(library_->file, statement);
}

}  // namespace weir::shell
