#include "weir/shell/statement_scan.h"

#include <algorithm>

#include "weir/base/text.h"

namespace weir::shell {
namespace {

bool is_blank(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }
bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || static_cast<unsigned char>(c) >= 0x80;
}
bool is_of_name(char c) { return is_letter(c) || (c >= '0' && c <= '9') || c == '$'; }

}  // namespace

StatementScan::Stop StatementScan::advance(std::string_view text) {
  while (at_ < text.size()) {
    if (open_ != '-') {
      step_in_delimiter(text);
      continue;
    }
    if (text[at_] == ';') return Stop::kSemicolon;
    if (text[at_] == '\\') return Stop::kBackslash;
    step(text);
  }
  return Stop::kText;
}

// Scans outside quotes and comments.
void StatementScan::step(std::string_view text) {
  const char c = text[at_];
  const std::string_view rest = text.substr(at_);
  if (rest.starts_with("--")) {
    at_ = std::min(text.find_first_of("\n\r", at_), text.size());
    return;
  }
  if (rest.starts_with("/*")) {
    open_ = '*';
    comment_depth_ = 1;
    at_ += 2;
    return;
  }
  if (!is_blank(c) && !has_content()) begin_ = at_;
  if (const size_t tag = dollar_tag(text); tag > 0) {
    open_ = '$';
    tag_ = text.substr(at_, tag);
    at_ += tag;
    return;
  }
  if (c == '\'' || c == '"') {
    open_ = c;
    // E starts an escape string, unless it ends an identifier.
    const bool is_behind_e = at_ > 0 && (text[at_ - 1] == 'e' || text[at_ - 1] == 'E');
    has_escapes_ = c == '\'' && is_behind_e && (at_ == 1 || !is_of_name(text[at_ - 2]));
  }
  ++at_;
}

// Returns the length of the $$ or $tag$ at the current position, or 0 otherwise, as for the parameter $1.
size_t StatementScan::dollar_tag(std::string_view text) const {
  if (text[at_] != '$' || (at_ > 0 && is_of_name(text[at_ - 1]))) return 0;
  size_t end = at_ + 1;
  while (end < text.size() && text[end] != '$' && is_of_name(text[end])) ++end;
  const bool is_tag = end < text.size() && text[end] == '$' && (end == at_ + 1 || is_letter(text[at_ + 1]));
  return is_tag ? end + 1 - at_ : 0;
}

void StatementScan::step_in_delimiter(std::string_view text) {
  const std::string_view rest = text.substr(at_);
  if (open_ == '*') {
    const bool begins = rest.starts_with("/*");
    const bool ends = rest.starts_with("*/");
    comment_depth_ += begins ? 1 : 0;
    comment_depth_ -= ends ? 1 : 0;
    at_ += begins || ends ? 2 : 1;
    if (comment_depth_ == 0) open_ = '-';
  } else if (open_ == '$') {
    const size_t end = text.find(tag_, at_);
    at_ = end == std::string_view::npos ? text.size() : end + tag_.size();
    if (end != std::string_view::npos) open_ = '-';
  } else if (has_escapes_ && open_ == '\'' && rest[0] == '\\') {
    at_ += std::min<size_t>(2, rest.size());
  } else if (rest.size() > 1 && rest[0] == open_ && rest[1] == open_) {
    at_ += 2;  // a doubled quote is an escaped quote
  } else {
    if (rest[0] == open_) open_ = '-';
    ++at_;
  }
}

std::string first_word(std::string_view statement) {
  StatementScan scan;
  scan.advance(statement);
  std::string word;
  for (size_t i = scan.content_start(); i < statement.size() && is_letter(statement[i]); ++i) word += ascii_lower(statement[i]);
  return word;
}

bool ends_line_at(std::string_view text, size_t at) {
  return text[at] == '\n' || (text[at] == '\r' && !text.substr(at + 1).starts_with('\n'));
}

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

}  // namespace weir::shell
