// Lines that a person types at a terminal: editing, history, completion. libedit stays behind this header.
//
// Owner    the shell; one a process, since a terminal is one.
// Format   the history file: a statement a line, \n and \\ for what would end it
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace weir::shell {

// What may stand in the place of the word before the cursor.
struct Completions {
  size_t replaced = 0;  // bytes before the cursor
  std::vector<std::string> words;
};
// Of the line, up to the cursor and behind it.
using Completer = std::function<Completions(std::string_view before, std::string_view after)>;

class LineEditor {
 public:
  static constexpr size_t kHistoryMax = 2000;  // statements that are kept

  // Without a file nothing is kept.
  LineEditor(std::string history_file, Completer complete);
  ~LineEditor();

  enum class End : uint8_t { kLine, kInterrupt, kEnd };  // Enter; Ctrl-C; Ctrl-D, or the terminal is gone
  struct Line {
    End end = End::kLine;
    std::string text;  // without its line end; one from the history may have several
  };
  Line read(const std::string& prompt);
  // What begins with a blank is not kept: it may hold a secret.
  void remember(const std::string& statement);

 private:
  struct Library;
  std::unique_ptr<Library> library_;
};

}  // namespace weir::shell
