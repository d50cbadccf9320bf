// Statements and backslash commands, one after the other: from a person at a terminal, from a file, from the command line.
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
  static constexpr size_t kScriptDepthMax = 16;  // files that run files

  // What came of a piece of input. All but kDone end a script.
  enum class Outcome : uint8_t { kDone, kFailed, kInterrupted, kQuit };

  Shell(Client& client, Format format) : client_(client), printer_(format) {}

  // `name` is the file's, for errors; empty for text of the command line. CREATE and DROP that follow each other are sent
  // together: all of them are done, or none.
  Outcome run_script(std::string text, const std::string& name);
  Outcome run_file(const std::string& path);
  // Until the person leaves. Without a file the history ends with it.
  void run_terminal(std::string history_file);

 private:
  // Text that is run as far as it is complete. Offsets are of `text`, and pending <= begin.
  struct Input {
    std::string text;
    std::string name;
    bool is_script = false;
    size_t pending = 0;       // where the statements begin that wait for more of their kind
    size_t pending_line = 1;  // of the file
    size_t begin = 0;         // of the statement that is being read
    StatementScan scan = {};  // of the text from there on
  };

  Outcome run_complete(Input& input);
  Outcome end_statement(Input& input);
  // The text from `pending` up to `end`, which is done with then.
  Outcome run_up_to(Input& input, size_t end);
  static void forget_up_to(Input& input, size_t end);
  Outcome run_statement(const std::string& sql);

  // commands.h
  Outcome run_command(Input& input, const std::string& name, const std::string& argument);
  Outcome list_relations(std::string_view command);
  Outcome list_columns(const std::string& name);
  // An error of ours, beside those of the server.
  Outcome report_error(std::string_view message) const;

  Completions complete(const Input& input, std::string_view before, std::string_view after);

  Client& client_;
  Printer printer_;
  bool is_timed_ = false;
  bool is_at_terminal_ = false;
  size_t script_depth_ = 0;
  std::optional<std::vector<Relation>> relations_;  // as completion found them, until the next statement
};

}  // namespace weir::shell
