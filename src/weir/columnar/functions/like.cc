// LIKE and ILIKE: % matches any string, _ matches any character, and a backslash escapes the next character.
#include "weir/columnar/functions/characters.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/text_search.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr std::string_view kEndsWithEscape = "LIKE pattern must not end with escape character";

// The result of matching the start of a text against a pattern up to its next %, with the bytes consumed from each.
struct Piece {
  bool matches = false;
  size_t text = 0;
  size_t pattern = 0;
};
Piece match_piece(std::string_view text, std::string_view pattern) {
  Piece read;
  while (read.pattern < pattern.size() && pattern[read.pattern] != '%') {
    if (pattern[read.pattern] == '_') {
      if (read.text == text.size()) return read;
      read.text += char_length_at(text, read.text);
    } else {
      if (pattern[read.pattern] == '\\') ++read.pattern;
      if (read.text == text.size() || text[read.text] != pattern[read.pattern]) return read;
      ++read.text;
    }
    ++read.pattern;
  }
  read.matches = true;
  return read;
}

// The piece after each % is searched for from left to right. The first match is as good as any later one, so the work is bounded
// by the product of the two lengths.
bool is_like(std::string_view text, std::string_view pattern, Row& row) {
  constexpr size_t kUnchargedBytesMax = 8;
  constexpr uint64_t kByteUnits = 6;
  const Piece first = match_piece(text, pattern);
  if (!first.matches) return false;
  text.remove_prefix(first.text);
  pattern.remove_prefix(first.pattern);
  while (!pattern.empty()) {
    while (pattern.starts_with('%')) pattern.remove_prefix(1);
    if (pattern.empty()) return true;
    Piece piece = match_piece(text, pattern);
    while (!(piece.matches && (piece.pattern < pattern.size() || piece.text == text.size()))) {
      if (text.empty() || (piece.pattern > kUnchargedBytesMax && !row.charge(piece.pattern * kByteUnits))) return false;
      text.remove_prefix(char_length_at(text, 0));
      piece = match_piece(text, pattern);
    }
    text.remove_prefix(piece.text);
    pattern.remove_prefix(piece.pattern);
  }
  return text.empty();
}

bool ends_with_escape(std::string_view pattern) {
  size_t slashes = 0;
  while (slashes < pattern.size() && pattern[pattern.size() - 1 - slashes] == '\\') ++slashes;
  return slashes % 2 == 1;
}

// A fast path for the most common pattern, '%word%'.
std::string_view word_between_percents(std::string_view pattern) {
  if (pattern.size() <= 2 || !pattern.starts_with('%') || !pattern.ends_with('%')) return {};
  const std::string_view word = pattern.substr(1, pattern.size() - 2);
  return word.find_first_of("%_\\") == std::string_view::npos ? word : std::string_view();
}

template <bool wanted>
struct Like {
  bool operator()(std::string_view text, std::string_view pattern, Row& row) {
    if (pattern.data() != pattern_.data() || pattern.size() != pattern_.size()) {  // a literal has the same address in every row
      pattern_ = pattern;
      word_ = word_between_percents(pattern);
      is_wrong_ = ends_with_escape(pattern);
    }
    if (is_wrong_) {
      row.fail(SqlState::kInvalidEscapeSequence, std::string(kEndsWithEscape));
      return false;
    }
    const bool is_found = word_.empty() ? is_like(text, pattern, row) : find_part(text, word_) != std::string_view::npos;
    return is_found == wanted;
  }

 private:
  std::string_view pattern_;
  std::string_view word_;
  bool is_wrong_ = false;
};

template <bool wanted>
struct ILike {
  bool operator()(std::string_view text, std::string_view pattern, Row& row) {
    if (pattern.data() != pattern_.data() || pattern.size() != pattern_.size()) {
      pattern_ = pattern;
      lower_pattern_.clear();
      append_lower(pattern, lower_pattern_);
      like_ = {};  // it caches patterns by address
    }
    lower_text_.clear();
    append_lower(text, lower_text_);
    return like_(lower_text_, lower_pattern_, row);
  }

 private:
  std::string_view pattern_;
  std::string lower_pattern_;
  std::string lower_text_;  // a member, to reuse its buffer
  Like<wanted> like_;
};

// LIKE ... ESCAPE: rewrites the pattern to use backslash as the escape character.
void with_escape(std::string_view pattern, std::string_view escape, std::string& out, Row& row) {
  if (count_characters(escape) > 1) return row.fail(SqlState::kInvalidEscapeSequence, "invalid escape string");
  for (size_t at = 0; at < pattern.size();) {
    const std::string_view character = pattern.substr(at, char_length_at(pattern, at));
    at += character.size();
    if (character == escape && !escape.empty()) {
      out += '\\';
      if (at == pattern.size()) return;
      const size_t bytes = char_length_at(pattern, at);
      out += pattern.substr(at, bytes);
      at += bytes;
    } else {
      if (character == "\\") out += '\\';
      out += character;
    }
  }
}

constexpr Function kLikeFunctions[] = {
    {"~~", {kText, kText}, kBoolean, each_with<Like<true>>},   {"!~~", {kText, kText}, kBoolean, each_with<Like<false>>},
    {"~~*", {kText, kText}, kBoolean, each_with<ILike<true>>}, {"!~~*", {kText, kText}, kBoolean, each_with<ILike<false>>},
    {"like_escape", {kText, kText}, kText, each<with_escape>},
};

}  // namespace

std::span<const Function> like_functions() { return kLikeFunctions; }

}  // namespace weir::columnar
