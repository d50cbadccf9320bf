#include "weir/base/regex_size.h"

#include <algorithm>
#include <vector>

#include "weir/base/text.h"
#include "weir/base/utf8.h"

namespace weir {
namespace {

uint64_t count_in_regex(std::string_view pattern, std::string_view part) {
  uint64_t count = 0;
  for (size_t at = pattern.find(part); at != std::string_view::npos; at = pattern.find(part, at + 1)) ++count;
  return count;
}

size_t regex_length_through(std::string_view pattern, std::string_view end) {
  return std::min(pattern.find(end), pattern.size()) + end.size();
}

size_t regex_escape_length(std::string_view pattern) {
  if (pattern.size() < 3) return pattern.size();
  if (pattern[1] >= '0' && pattern[1] <= '7') return std::min<size_t>(pattern.substr(0, 4).find_first_not_of("01234567", 1), 4);
  if (!std::string_view("pPx").contains(pattern[1])) return 2;
  if (pattern[2] == '{') return regex_length_through(pattern, "}");
  return pattern[1] == 'x' ? 4 : 3;
}

size_t regex_class_length(std::string_view pattern) {
  constexpr std::string_view kLongestName = "[:^xdigit:]";
  const size_t first = pattern.starts_with("[^") ? 2 : 1;
  size_t at = first;
  while (at < pattern.size() && (at == first || pattern[at] != ']')) {
    const std::string_view name = pattern.substr(at, kLongestName.size());
    if (name.starts_with("[:") && name.substr(2).contains(":]"))
      at += regex_length_through(name, ":]");
    else
      at += pattern[at] == '\\' ? 2 : 1;
  }
  return at + 1;
}

// {2}, {2,} or {2,5}. Any other brace is a character.
RegexToken regex_brace_token(std::string_view pattern) {
  constexpr int32_t kCopiesMax = 1000;  // RE2 reports more as a syntax error
  const size_t end = pattern.find_first_not_of("0123456789,", 1);
  if (end == std::string_view::npos || end == 1 || pattern[end] != '}' || pattern[1] == ',')
    return {RegexToken::Kind::kAtom, pattern.substr(0, 1)};
  const std::string_view bounds = trim(pattern.substr(1, end - 1), ",");
  const auto copies = parse_integer<int32_t>(bounds.substr(bounds.find(',') + 1), {.min = 1, .max = kCopiesMax});
  return {RegexToken::Kind::kQuantifier, pattern.substr(0, end + 1), static_cast<uint64_t>(copies.value_or(1))};
}

RegexToken first_regex_token(std::string_view pattern) {
  using enum RegexToken::Kind;
  if (pattern.starts_with("\\Q")) return {kQuoted, pattern.substr(0, regex_length_through(pattern, "\\E"))};
  if (pattern.starts_with("(?")) {
    const std::string_view head = pattern.substr(0, std::min(pattern.find_first_of(":>)"), pattern.size()) + 1);
    return {head.ends_with(')') ? kFlags : kOpen, head};
  }
  switch (pattern.front()) {
    case '(': return {kOpen, pattern.substr(0, 1)};
    case ')': return {kClose, pattern.substr(0, 1)};
    case '|': return {kAlternative, pattern.substr(0, 1)};
    case '*':
    case '+':
    case '?': return {kQuantifier, pattern.substr(0, 1)};
    case '{': return regex_brace_token(pattern);
    case '[': return {kAtom, pattern.substr(0, regex_class_length(pattern))};
    case '\\': return {kAtom, pattern.substr(0, regex_escape_length(pattern))};
    default: break;
  }
  size_t length = 1;
  while (length < pattern.size() && is_utf8_continuation(pattern[length])) ++length;
  return {kAtom, pattern.substr(0, length)};
}

}  // namespace

RegexToken take_regex_token(std::string_view& pattern) {
  const RegexToken token = first_regex_token(pattern);
  pattern.remove_prefix(token.text.size());
  return token;
}

RegexSize measure_regex(std::string_view pattern) {
  using enum RegexToken::Kind;
  // RE2 searches the rest of the pattern for the end of each [:name:].
  RegexSize size{.branches = count_in_regex(pattern, "[:"),
                 .unicode_classes = count_in_regex(pattern, "\\p") + count_in_regex(pattern, "\\P")};
  RegexSize before_operand = size;
  std::vector<RegexSize> before_groups;
  while (!pattern.empty() && size.atoms <= kRegexAtomsMax && size.branches <= kRegexBranchesMax) {
    const RegexToken token = take_regex_token(pattern);
    if (token.kind == kAtom || token.kind == kQuoted) {
      before_operand = size;
      size.atoms += token.kind == kAtom ? 1 : token.text.size();
    } else if (token.kind == kOpen) {
      before_groups.push_back(size);
      ++size.atoms;
      ++size.branches;
    } else if (token.kind == kClose && !before_groups.empty()) {
      before_operand = before_groups.back();
      before_groups.pop_back();
    } else if (token.kind == kAlternative) {
      ++size.atoms;
    } else if (token.kind == kQuantifier) {
      size.atoms += (size.atoms - before_operand.atoms) * (token.copies - 1);
      size.branches += (size.branches - before_operand.branches) * (token.copies - 1);
      size.branches += token.text.contains(',') ? token.copies : 1;
    }
  }
  return size;
}

bool is_regex_too_large(std::string_view pattern) {
  if (pattern.size() > kRegexBytesMax) return true;
  const RegexSize size = measure_regex(pattern);
  return size.atoms > kRegexAtomsMax || size.branches > kRegexBranchesMax || size.unicode_classes > kRegexUnicodeClassesMax;
}

}  // namespace weir
