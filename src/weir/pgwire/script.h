// Splits a client's text into statements, and substitutes literals for parameters. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::pgwire {

enum class StatementKind : uint8_t {
  kQuery,    // returns rows
  kWrite,    // INSERT, UPDATE, DELETE, TRUNCATE, CREATE TABLE AS, REFRESH
  kOther,    // DDL, EXPLAIN, SHOW of objects, and malformed statements
  kCommand,  // session_command.h
  kPrepare,  // prepare_command.h
  kExecute,
  kDeclare,  // cursor_statements.h
  kFetch,
  kCopy,  // copy_statement.h
};

struct ScriptStatement {
  std::string_view text;  // a substring of the script, without the semicolon
  StatementKind kind = StatementKind::kOther;
};

// Iterates over the statements of a text in constant memory. An overlong statement is not tokenized.
class Script {
 public:
  explicit Script(std::string_view text) : text_(text) {}
  // Skips empty statements and comments. A malformed or overlong statement extends to the end of the text.
  std::optional<ScriptStatement> next();

 private:
  std::string_view text_;
  size_t position_ = 0;
};

// Never fails; it has the signature of the other parsers.
Result<std::optional<ScriptStatement>> first_statement(std::string_view text);

// Errors: 54000 if the statement is too long.
Result<void> check_statement_size(size_t bytes);

inline constexpr size_t kParametersMax = 65'535;  // the protocol counts them in 16 bits
// The highest parameter number in `text`. Errors: 42P02.
Result<size_t> parameter_count(std::string_view text);

// A statement with literals substituted for $1, $2 ...
class BoundText {
 public:
  BoundText() = default;
  // Substitutes `literals` into `original`. Errors: 42P02 (undefined parameter), 54000 (statement too long).
  static Result<BoundText> of(std::string original, const std::vector<std::string>& literals);

  const std::string& text() const { return replacements_.empty() ? original_ : text_; }
  // Maps the position of an error in text() to the original text. An error inside a literal points at its parameter.
  Error map_error_position(const Error& error) const;

 private:
  struct Replacement {
    size_t begin, end;                    // in text_
    size_t original_begin, original_end;  // of the parameter
  };

  std::string original_;
  std::string text_;
  std::vector<Replacement> replacements_;
};

}  // namespace weir::pgwire
