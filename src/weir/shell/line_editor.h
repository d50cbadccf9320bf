// Reads lines from a terminal, with editing, history and completion. This header hides libedit.
//
// Owner: the shell. At most one per process, because there is one terminal.
//
// Format: see history_file.h.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace weir::shell {

// Candidates to replace the word before the cursor.
struct Completions {
  size_t prefix_length = 0;  // length in bytes of the text to replace before the cursor
  std::vector<std::string> words;
};
// Receives the line before and after the cursor.
using Completer = std::function<Completions(std::string_view before, std::string_view after)>;

class LineEditor {
 public:
  static constexpr size_t kHistoryMax = 2000;  // statements

  // If `history_file` is empty, the history is not saved.
  LineEditor(std::string history_file, Completer complete);
  ~LineEditor();

  enum class End : uint8_t { kLine, kInterrupt, kEndOfFile };  // Enter; Ctrl-C; Ctrl-D or a closed terminal
  struct Line {
    End end = End::kLine;
    std::string text;  // without the final newline; a history entry may span lines
  };
  Line read(const std::string& prompt);
  // Adds to the history, unless the statement starts with a space, which marks it as secret.
  void add_to_history(const std::string& statement);

 private:
  struct Library;
  std::unique_ptr<Library> library_;
};

}  // namespace weir::shell
