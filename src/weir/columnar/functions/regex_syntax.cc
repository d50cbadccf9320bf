#include "weir/columnar/functions/regex_syntax.h"

#include <algorithm>
#include <iterator>

#include "weir/columnar/functions/characters.h"

namespace weir::columnar {

namespace {

struct LetterClass {
  std::string_view written;
  std::string_view replacement;  // for use inside []
};
// In RE2 these classes match only ASCII.
constexpr LetterClass kLetterClasses[] = {
    {"\\w", "\\p{L}\\p{N}_"}, {"[:alpha:]", "\\p{L}"},  {"[:alnum:]", "\\p{L}\\p{N}"},
    {"[:upper:]", "\\p{Lu}"}, {"[:lower:]", "\\p{Ll}"},
};

}  // namespace

std::string pattern_for_re2(std::string_view pattern) {
  std::string text;
  text.reserve(pattern.size());
  bool is_in_class = false;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const std::string_view rest = pattern.substr(i);
    const auto* const letters =
        std::ranges::find_if(kLetterClasses, [&](const LetterClass& one) { return rest.starts_with(one.written); });
    if (letters != std::end(kLetterClasses) && (is_in_class || rest[0] == '\\')) {
      text += is_in_class ? std::string(letters->replacement) : "[" + std::string(letters->replacement) + "]";
      i += letters->written.size() - 1;
    } else if (rest.starts_with("\\W") && !is_in_class) {
      text += "[^\\p{L}\\p{N}_]";
      ++i;
    } else if (rest[0] == '\\' && rest.size() > 1) {
      const char next = pattern[++i];
      text += '\\';
      text += next == 'y' || next == 'm' || next == 'M' ? 'b' : next == 'Z' ? 'z' : next;
    } else if (is_in_class && rest.starts_with("[:")) {
      const size_t end = std::min(rest.find(":]"), rest.size() - 2) + 2;
      text += rest.substr(0, end);
      i += end - 1;
    } else {
      is_in_class = is_in_class ? rest[0] != ']' : rest[0] == '[';
      text += rest[0];
      // A ] at the start of a class is a literal.
      if (is_in_class && rest[0] == '[' && !rest.starts_with("[[")) {
        const size_t first = rest.starts_with("[^") ? 2 : 1;
        if (rest.size() > first && rest[first] == ']') {
          text += rest.substr(1, first);
          i += first;
        }
      }
    }
  }
  return text;
}

bool is_non_greedy(std::string_view pattern) {
  bool is_in_class = false;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    if (c == '\\') {
      ++i;
    } else if (is_in_class) {
      is_in_class = c != ']';
    } else if (c == '[') {
      is_in_class = true;
    } else if ((c == '*' || c == '+' || c == '?' || c == '}') && i + 1 < pattern.size() && pattern[i + 1] == '?') {
      return true;
    }
  }
  return false;
}

std::string with_forced_greediness(std::string_view pattern) {
  std::string text;
  bool is_in_class = false, is_plain_group = false;
  size_t quantifiers = 0;
  size_t quantifier_end = 0;  // or the end of the parenthesis, where a ? is no quantifier either
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    if (c == '\\') {
      text += pattern.substr(i++, 2);
      continue;
    }
    if (is_in_class || c == '[') {
      is_in_class = c != ']';
    } else if (c == '(') {
      is_plain_group = true;
      quantifiers = 0;
      quantifier_end = text.size() + 1;
    } else if (c == '*' || c == '+' || c == '}' || (c == '?' && text.size() != quantifier_end)) {
      ++quantifiers;
      quantifier_end = text.size() + 1;
    } else if (c == '|' || c == ')') {
      if (is_plain_group && quantifiers == 1 && pattern.substr(i).starts_with(kForcedGreediness)) {
        i += kForcedGreediness.size() - 1;
        if (text[quantifier_end] == '?') text.erase(quantifier_end, 1);
        if (pattern.substr(i + 1).starts_with('?')) text.insert(quantifier_end, 1, pattern[++i]);
      }
      is_plain_group = false;
    }
    text += c;
  }
  return text;
}

void append_similar(std::string_view pattern, std::string_view escape, std::string& out) {
  constexpr std::string_view kOthers = "\\.^$";  // special in a regular expression, but not in SIMILAR TO
  bool is_escaped = false, is_in_class = false;
  out += "^(?:";
  for (size_t at = 0; at < pattern.size();) {
    const std::string_view character = pattern.substr(at, char_length_at(pattern, at));
    at += character.size();
    const char c = character[0];
    if (is_escaped) {
      // An escaped double quote only marks the part that substring() returns; each part is a pattern of its own.
      out += c == '"' && !is_in_class ? std::string(")(?:") : "\\" + std::string(character);
      is_escaped = false;
    } else if (character == escape) {
      is_escaped = true;
    } else if (is_in_class) {
      if (c == '\\') out += '\\';
      out += character;
      is_in_class = c != ']';
    } else if (c == '%') {
      out += ".*";
    } else if (c == '_') {
      out += '.';
    } else if (c == '(') {
      out += "(?:";
    } else {
      if (kOthers.contains(c)) out += '\\';
      out += character;
      is_in_class = c == '[';
    }
  }
  out += ")$";
}

}  // namespace weir::columnar
