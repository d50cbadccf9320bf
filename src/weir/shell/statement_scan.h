// Finds the end of a statement in incrementally supplied text: a semicolon outside quotes and comments. A backslash outside them
// starts a client command that extends to the end of the line. Quoting follows PostgreSQL, including $tag$. Performs no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace weir::shell {

class StatementScan {
 public:
  enum class Stop : uint8_t {
    kText,       // the end of the text; the statement continues
    kSemicolon,  // a semicolon at position()
    kBackslash,  // a backslash at position()
  };

  // Resumes scanning. `text` is the text of the previous call, possibly extended by whole lines.
  Stop advance(std::string_view text);
  size_t position() const { return at_; }

  // Returns the open quote (', " or $), '*' in a comment, or '-' if nothing is open.
  char open_delimiter() const { return open_; }
  // Whether the text contains more than whitespace and comments, and where that content begins.
  bool has_content() const { return begin_ != std::string_view::npos; }
  size_t content_start() const { return begin_; }

 private:
  void step(std::string_view text);
  void step_in_delimiter(std::string_view text);
  size_t dollar_tag(std::string_view text) const;

  size_t at_ = 0;
  size_t begin_ = std::string_view::npos;
  char open_ = '-';
  bool has_escapes_ = false;  // in E'...', a backslash escapes the next character
  size_t comment_depth_ = 0;  // nesting depth
  std::string tag_;           // the open dollar-quote delimiter, such as "$tag$"
};

// Returns the first word of a statement, in lowercase.
std::string first_word(std::string_view statement);
bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words);

// Whether text[at] is the last byte of a line end: LF, CR LF or CR.
bool ends_line_at(std::string_view text, size_t at);

}  // namespace weir::shell
