#include "weir/sql/masked_sql.h"

#include <algorithm>
#include <cctype>

#include "weir/sql/parser/lexer.h"

namespace weir::sql {
namespace {

constexpr std::string_view kMask = "'...'";
constexpr std::string_view kDefiningWords[] = {"create", "drop",    "alter", "reassign", "comment",
                                               "test",   "restore", "grant", "revoke"};

class Masker {
 public:
  explicit Masker(std::string_view sql) : rest_(sql) {}

  std::string run() {
    while (!rest_.empty()) step();
    while (out_.ends_with(' ')) out_.pop_back();
    return std::move(out_);
  }

 private:
  void skip(size_t bytes) { rest_.remove_prefix(std::min(bytes, rest_.size())); }
  // Skips past the next `end`, or to the end of the text if it does not occur.
  void skip_past(std::string_view end, size_t from) {
    const size_t at = rest_.find(end, from);
    skip(at == std::string_view::npos ? rest_.size() : at + end.size());
  }
  static bool is_word(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || (c & '\x80') != 0; }

  void step() {
    const char c = rest_.front();
    if (rest_.starts_with("--") || rest_.starts_with("/*")) {
      rest_.starts_with("--") ? skip(rest_.find_first_of("\n\r")) : skip_past("*/", 2);
      return add_space();
    }
    if (c == '\'') return mask_text(false);
    const bool begins_word = out_.empty() || !is_word(out_.back());
    if (begins_word && (rest_.starts_with("E'") || rest_.starts_with("e'"))) {
      skip(1);
      return mask_text(true);
    }
    if (c == '$' && begins_word && mask_dollars()) return;
    if (c == '"') return keep_name();
    skip(1);
    if (std::isspace(static_cast<unsigned char>(c)) == 0) {
      out_ += c;
    } else {
      add_space();
    }
  }
  void add_space() {
    if (!out_.empty() && !out_.ends_with(' ')) out_ += ' ';
  }

  void mask_text(bool has_backslashes) {
    size_t at = 1;
    while (at < rest_.size()) {
      if (has_backslashes && rest_[at] == '\\') {
        at += 2;
      } else if (rest_[at] != '\'') {
        ++at;
      } else if (at + 1 < rest_.size() && rest_[at + 1] == '\'') {
        at += 2;
      } else {
        break;
      }
    }
    skip(at + 1);
    out_ += kMask;
  }

  // Returns false if the $ does not start a dollar-quoted string, as in $1.
  bool mask_dollars() {
    const size_t end = rest_.find('$', 1);
    if (end == std::string_view::npos) return false;
    const std::string_view tag = rest_.substr(0, end + 1);
    const std::string_view name = tag.substr(1, tag.size() - 2);
    if (!std::ranges::all_of(name, is_word) || (!name.empty() && std::isdigit(static_cast<unsigned char>(name.front())) != 0))
      return false;
    skip_past(tag, tag.size());
    out_ += kMask;
    return true;
  }

  void keep_name() {
    const size_t end = std::min(rest_.find('"', 1), rest_.size() - 1);
    out_ += rest_.substr(0, end + 1);
    skip(end + 1);
  }

  std::string_view rest_;
  std::string out_;
};

}  // namespace

std::string masked_sql(std::string_view sql) { return Masker(sql).run(); }

bool is_ddl(std::string_view sql) {
  for (size_t begin = 0; begin < sql.size();) {
    const size_t end = statement_end(sql, begin);
    const Token first = first_token(sql.substr(begin, end - begin));
    if (std::ranges::any_of(kDefiningWords, [&](std::string_view word) { return first.is_word(word); })) return true;
    begin = end + 1;
  }
  return false;
}

}  // namespace weir::sql
