// Runs SQL statements and backslash commands from a terminal, a file or the command line.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/shell/client.h"
#include "weir/shell/line_editor.h"
#include "weir/shell/printer.h"
#include "weir/shell/relations.h"
#include "weir/shell/statement_scan.h"

namespace weir::shell {

class Shell {
 public:
  static constexpr size_t kScriptBytesMax = 64 << 20;
  static constexpr size_t kScriptDepthMax = 16;  // nesting depth of \i

  // The result of running some input. Anything but kDone stops a script.
  enum class Outcome : uint8_t { kDone, kFailed, kInterrupted, kQuit };

  Shell(Client& client, Format format) : client_(client), printer_(format) {}

  // `name` is the file name for error messages, or empty for command-line text. Consecutive CREATE and DROP statements are sent
  // together and applied atomically.
  Outcome run_script(std::string text, const std::string& name);
  Outcome run_file(const std::string& path);
  // Runs until the user quits. If `history_file` is empty, the history is not saved.
  void run_terminal(std::string history_file);

 private:
  // Buffered input; complete statements are run as they are found. Offsets refer to `text`, and pending <= begin.
  struct Input {
    std::string text;
    std::string name;
    bool is_script = false;
    size_t pending = 0;       // start of the deferred CREATE and DROP statements
    size_t pending_line = 1;  // line number of `pending`
    size_t begin = 0;         // start of the current statement
    StatementScan scan = {};  // scans the text from `begin`
  };

  Outcome run_complete_statements(Input& input);
  Outcome end_statement(Input& input);
  // Runs and consumes the text from `pending` to `end`.
  Outcome run_up_to(Input& input, size_t end);
  static void discard_up_to(Input& input, size_t end);
  Outcome run_statement(const std::string& sql);

  // Backslash commands (commands.h).
  Outcome run_command(Input& input, const std::string& name, const std::string& argument);
  Outcome list_relations(std::string_view command);
  Outcome list_columns(const std::string& name);
  // Reports a client-side error.
  Outcome report_error(std::string_view message) const;

  Completions complete(const Input& input, std::string_view before, std::string_view after);

  Client& client_;
  Printer printer_;
  bool is_timing_enabled_ = false;
  bool is_interactive_ = false;
  size_t script_depth_ = 0;
  std::optional<std::vector<Relation>> relations_;  // cached for completion until the next statement
  std::vector<std::string> functions_;              // fetched with `relations_`, until that succeeds
};

}  // namespace weir::shell
