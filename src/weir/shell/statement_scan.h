// Where a statement ends in text that is still being typed: at a semicolon outside of quotes and comments. A backslash outside of
// them begins a command of the client, which goes to the end of its line. PostgreSQL's rules for quotes, $tag$ among them. Pure.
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
    kText,       // all was read, and the statement goes on
    kSemicolon,  // at it
    kBackslash,  // at it
  };

  // Goes on where it stopped. `text` begins as the one of the last call did, and may have grown by whole lines.
  Stop advance(std::string_view text);
  size_t at() const { return at_; }

  // What is open: ' " $ or * (a comment); '-' when nothing is.
  char open() const { return open_; }
  // Whether there was anything but blanks and comments, and where that began.
  bool has_words() const { return begin_ != std::string_view::npos; }
  size_t begin() const { return begin_; }

 private:
  void step(std::string_view text);
  void step_open(std::string_view text);
  size_t dollar_tag(std::string_view text) const;

  size_t at_ = 0;
  size_t begin_ = std::string_view::npos;
  char open_ = '-';
  bool has_escapes_ = false;  // E'...': a backslash takes the next character
  size_t comments_ = 0;       // one within another
  std::string tag_;           // "$tag$"
};

// The first word of a statement, in small letters.
std::string first_word(std::string_view statement);
bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words);

// Whether text[at] is the last byte of a line end: LF, CR LF or CR.
bool ends_line_at(std::string_view text, size_t at);

}  // namespace weir::shell
