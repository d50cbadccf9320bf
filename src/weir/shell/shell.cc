#include "weir/shell/shell.h"

#include <algorithm>
#include <cstdio>

#include <fmt/format.h>

#include "weir/command/output.h"
#include "weir/command/own_process.h"
#include "weir/command/report.h"
#include "weir/command/whole_file.h"

namespace weir::shell {

namespace {

// A statement is prefixed with one newline per preceding line, so that the server reports the file's line numbers. Beyond this
// limit the padding would be too expensive.
constexpr size_t kLinesSentMax = 10'000;

}  // namespace

Shell::Outcome Shell::report_error(std::string_view message) const {
  std::fflush(stdout);
  command::report(message, is_interactive_);
  return Outcome::kFailed;
}

Shell::Outcome Shell::run_file(const std::string& path) {
  const bool is_input = path == "-";
  Result<std::string> text =
      is_input ? command::read_text_input(kScriptBytesMax) : command::read_text_file(path, kScriptBytesMax);
  if (!text) return report_error(text.error().message());
  return run_script(std::move(*text), is_input ? "standard input" : path);
}

Shell::Outcome Shell::run_script(std::string text, const std::string& name) {
  if (script_depth_ >= kScriptDepthMax)
    return report_error(fmt::format("{}: files are nested more than {} levels deep", name, kScriptDepthMax));
  ++script_depth_;
  // The last statement needs no semicolon.
  Input input{.text = std::move(text) + "\n;\n", .name = name, .is_script = true};
  Outcome outcome = run_complete_statements(input);
  // Let the server report an unterminated quote.
  if (outcome == Outcome::kDone && input.scan.has_content()) outcome = run_up_to(input, input.text.size());
  --script_depth_;
  // \q ends only the current file.
  const bool is_inside = script_depth_ > 0 || is_interactive_;
  return is_inside && outcome == Outcome::kQuit ? Outcome::kDone : outcome;
}

Shell::Outcome Shell::run_complete_statements(Input& input) {
  for (;;) {
    const StatementScan::Stop stop = input.scan.advance(std::string_view(input.text).substr(input.begin));
    if (stop == StatementScan::Stop::kSemicolon) {
      const Outcome outcome = end_statement(input);
      if (outcome != Outcome::kDone) return outcome;
      continue;
    }
    if (input.pending < input.begin) {
      const StatementScan scan = input.scan;
      const Outcome outcome = run_up_to(input, input.begin);
      if (outcome != Outcome::kDone) return outcome;
      input.scan = scan;
    }
    if (stop == StatementScan::Stop::kText) return Outcome::kDone;
    const size_t at = input.begin + input.scan.position();
    const size_t end = std::min(input.text.find_first_of("\n\r", at), input.text.size());
    std::string line = input.text.substr(at, end - at);
    input.text.erase(at, end - at);
    while (!line.empty() && (line.back() == ' ' || line.back() == ';')) line.pop_back();
    const size_t blank = std::min(line.find_first_of(" \t"), line.size());
    const size_t argument = std::min(line.find_first_not_of(" \t", blank), line.size());
    const Outcome outcome = run_command(input, line.substr(0, blank), line.substr(argument));
    if (outcome != Outcome::kDone) return outcome;
  }
}

// Called at a statement's semicolon.
Shell::Outcome Shell::end_statement(Input& input) {
  const size_t end = input.begin + input.scan.position();
  const std::string_view statement = std::string_view(input.text).substr(input.begin, end - input.begin);
  const bool has_content = input.scan.has_content();
  const bool waits = input.is_script && (!has_content || is_one_of(first_word(statement), {"create", "drop"}));
  if (!waits && input.pending < input.begin) {
    const Outcome outcome = run_up_to(input, input.begin);
    if (outcome != Outcome::kDone) return outcome;
  }
  if (waits && (has_content || input.pending < input.begin)) {
    input.begin = end + 1;
    input.scan = StatementScan();
    return Outcome::kDone;
  }
  const Outcome outcome = has_content ? run_up_to(input, end) : Outcome::kDone;
  discard_up_to(input, end + 1);
  return outcome;
}

void Shell::discard_up_to(Input& input, size_t end) {
  for (size_t at = input.pending; at < end; ++at) input.pending_line += ends_line_at(input.text, at) ? 1 : 0;
  input.pending = end;
  input.begin = end;
  input.scan = StatementScan();
}

Shell::Outcome Shell::run_up_to(Input& input, size_t end) {
  const size_t line = input.pending_line;
  std::string sql = input.text.substr(input.pending, end - input.pending);
  if (!input.is_script) sql.erase(0, sql.find_first_not_of(" \t\r\n"));
  discard_up_to(input, end);
  std::string place = is_interactive_ ? "" : "weir: ";
  if (!input.name.empty()) place += input.name + ": ";
  if (input.is_script && line > kLinesSentMax)
    place += fmt::format("starting at line {}: ", line);
  else if (input.is_script)
    sql.insert(0, line - 1, '\n');
  printer_.set_error_prefix(std::move(place));
  return run_statement(sql);
}

Shell::Outcome Shell::run_statement(const std::string& sql) {
  if (Client::take_interrupt() && !is_interactive_) return Outcome::kInterrupted;
  relations_.reset();
  const bool is_read_only =
      is_one_of(first_word(sql), {"select", "with", "show", "describe", "desc", "explain", "values", "table", "backtest"});
  const int64_t begun_ns = command::monotonic_ns();
  printer_.begin(sql);
  const Result<void> executed = client_.execute(sql, is_read_only, printer_);
  // The pipe is closed or the disk is full; run_command_line reports the latter.
  if (!command::flush_output()) return Outcome::kQuit;
  if (!executed && executed.error().code() == ErrorCode::kCancelled) {
    if (!printer_.has_failed()) command::report_hint("query canceled");
    return Outcome::kInterrupted;
  }
  if (!executed) return report_error(executed.error().message());
  if (is_timing_enabled_)
    command::report_hint(fmt::format("Time: {:.3f} ms", static_cast<double>(command::monotonic_ns() - begun_ns) * 1e-6));
  return printer_.has_failed() ? Outcome::kFailed : Outcome::kDone;
}

}  // namespace weir::shell
