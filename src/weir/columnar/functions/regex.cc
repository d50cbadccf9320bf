// Regular expression functions. They use RE2, within the work limit of regex_search.h.
#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include <re2/re2.h>

#include <fmt/core.h>

#include "weir/base/abbreviated_message.h"
#include "weir/base/regex_size.h"
#include "weir/columnar/array.h"
#include "weir/columnar/cell.h"
#include "weir/columnar/expression/array_call.h"
#include "weir/columnar/functions/characters.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/match_cache.h"
#include "weir/columnar/functions/regex_search.h"
#include "weir/columnar/functions/regex_syntax.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr int64_t kPatternMemoryMax = int64_t{8} << 20;

// Of two contradictory flags, the last one wins.
bool is_flag_set(std::string_view flags, std::string_view setting, char clearing) {
  const size_t set = flags.find_last_of(setting);
  return set != std::string_view::npos && flags.find(clearing, set) == std::string_view::npos;
}

// Empty if all flags are known.
std::string check_flags(std::string_view flags) {
  const size_t unknown = flags.find_first_not_of("cgimns");
  if (unknown == std::string_view::npos) return {};
  return fmt::format("invalid regular expression option: \"{}\"", flags.substr(unknown, char_length_at(flags, unknown)));
}

// PostgreSQL's flags: i is case-insensitive and c case-sensitive; n and m are newline-sensitive and s is not; g finds all
// matches. Returns null if the pattern is too large or the work is interrupted.
std::shared_ptr<Regex> compiled(std::string_view pattern, std::string_view flags) {
  if (pattern.size() > kRegexBytesMax) return nullptr;
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kPatternMemoryMax);
  options.set_case_sensitive(!is_flag_set(flags, "i", 'c'));
  options.set_longest_match(!is_non_greedy(pattern));
  const bool has_lines = is_flag_set(flags, "nm", 's');
  const std::string translated = (has_lines ? "(?m)" : "(?s)") + pattern_for_re2(pattern);
  if (!charge_work(translated.size()) || is_regex_too_large(translated) || !charge_work(Regex::compilation_units(translated)))
    return nullptr;
  return std::make_shared<Regex>(translated, options);
}

// Uses PostgreSQL's wording.
std::string error_message_of(const re2::RE2& pattern) {
  const auto reason = [&]() -> std::string {
    switch (pattern.error_code()) {
      case re2::RE2::ErrorMissingParen:
      case re2::RE2::ErrorUnexpectedParen: return "parentheses () not balanced";
      case re2::RE2::ErrorMissingBracket: return "brackets [] not balanced";
      case re2::RE2::ErrorRepeatArgument: return "quantifier operand invalid";
      case re2::RE2::ErrorRepeatSize: return "invalid repetition count(s)";
      case re2::RE2::ErrorBadCharRange: return "invalid character range";
      case re2::RE2::ErrorBadEscape:
      case re2::RE2::ErrorTrailingBackslash: return "invalid escape \\ sequence";
      default: return abbreviated_message(pattern.error());
    }
  };
  return "invalid regular expression: " + reason();
}

struct RecentPattern {
  std::string pattern;
  std::string flags;
  std::shared_ptr<Regex> compiled;
  MatchCache matches = {};  // of regexp_match
};

// Each thread keeps its most recent patterns, and with them the automata that RE2 builds while matching. The result is valid
// until the next call, and null if that of compiled() is.
RecentPattern* recent_pattern(std::string_view pattern, std::string_view flags) {
  constexpr size_t kRecentPatternsMax = 8;
  thread_local std::vector<RecentPattern> recent;  // the latest first
  const bool is_forced = pattern.contains(kForcedGreediness) && handles_edge_cases();
  const std::string forced = is_forced ? with_forced_greediness(pattern) : std::string();
  if (is_forced) pattern = forced;
  auto found =
      std::ranges::find_if(recent, [&](const RecentPattern& one) { return one.pattern == pattern && one.flags == flags; });
  if (found == recent.end()) {
    std::shared_ptr<Regex> regex = compiled(pattern, flags);
    if (regex == nullptr) return nullptr;
    if (recent.size() == kRecentPatternsMax) recent.pop_back();
    found = recent.insert(recent.end(), {std::string(pattern), std::string(flags), std::move(regex)});
  }
  std::rotate(recent.begin(), found, found + 1);
  return &recent.front();
}

// Returns null and fails the row, a Row or an ArrayRow, if the pattern or the flags are invalid.
RecentPattern* valid_pattern(std::string_view pattern, std::string_view flags, auto& row) {
  if (std::string error = check_flags(flags); !error.empty()) {
    row.fail(SqlState::kInvalidParameterValue, std::move(error));
    return nullptr;
  }
  RecentPattern* const recent = recent_pattern(pattern, flags);
  if (recent != nullptr && recent->compiled->program().ok()) return recent;
  row.fail(SqlState::kInvalidRegularExpression,
           recent == nullptr ? kRegexTooLarge : error_message_of(recent->compiled->program()));
  return nullptr;
}

// Caches the compiled pattern, which is almost always the same for all rows.
class CachedRegex {
 public:
  // Returns null and fails the row if the pattern or the flags are invalid.
  Regex* of(std::string_view pattern, std::string_view flags, Row& row) {
    if (compiled_ == nullptr || pattern != pattern_ || flags != flags_) {
      const RecentPattern* const recent = valid_pattern(pattern, flags, row);
      if (recent == nullptr) return nullptr;
      pattern_ = pattern;
      flags_ = flags;
      compiled_ = recent->compiled;
    }
    return compiled_.get();
  }

 private:
  std::string pattern_;
  std::string flags_;
  std::shared_ptr<Regex> compiled_;
};

// Returns false and fails the row if the search has reached the work limit.
bool check_search(const RegexSearch& search, auto& row) {
  if (search.is_stopped()) row.fail(SqlState::kProgramLimitExceeded, kRowWorkExceeded);
  return !search.is_stopped();
}

bool find_once(Regex& regex, std::string_view text, std::span<re2::StringPiece> parts, Row& row) {
  RegexSearch search(regex, text);
  const bool is_found = search.find(0, parts);
  return check_search(search, row) && is_found;
}

std::string_view view(const re2::StringPiece& text) { return {text.data(), text.size()}; }

// Where the next search starts. It skips one character after an empty match, which would otherwise be found again.
size_t next_search_offset(const re2::StringPiece& match, std::string_view text) {
  const auto end = static_cast<size_t>(match.data() - text.data()) + match.size();
  return !match.empty() ? end : end < text.size() ? end + char_length_at(text, end) : text.size() + 1;
}

template <bool wanted, bool any_case>
struct Matches {
  bool operator()(std::string_view text, std::string_view pattern, Row& row) {
    Regex* const compiled = pattern_.of(pattern, any_case ? "i" : "", row);
    return compiled != nullptr && find_once(*compiled, text, {}, row) == wanted;
  }
  CachedRegex pattern_;
};

// Translates a replacement string for RE2. \1 to \9 refer to groups and \& to the whole match, which RE2 writes as \0. A group
// that the pattern lacks is empty, and any other backslash is literal.
std::string rewrite_of(std::string_view replacement, int groups) {
  std::string rewrite;
  for (size_t i = 0; i < replacement.size(); ++i) {
    const bool is_escape = replacement[i] == '\\' && i + 1 < replacement.size();
    if (!is_escape) {
      rewrite += replacement[i] == '\\' ? std::string("\\\\") : std::string(1, replacement[i]);
    } else if (const char next = replacement[++i]; next == '&') {
      rewrite += "\\0";
    } else if (next >= '1' && next <= '9') {
      if (next - '0' <= groups) rewrite += {'\\', next};
    } else {
      rewrite += "\\\\";
      if (next != '\\') rewrite += next;
    }
  }
  return rewrite;
}

// An upper bound on the bytes that RE2::Rewrite appends. `rewrite` must be valid.
size_t rewritten_bytes(std::string_view rewrite, const std::vector<re2::StringPiece>& parts) {
  size_t bytes = rewrite.size();
  for (size_t at = rewrite.find('\\'); at != std::string_view::npos; at = rewrite.find('\\', at + 2)) {
    if (rewrite[at + 1] != '\\') bytes += parts[static_cast<size_t>(rewrite[at + 1] - '0')].size();
  }
  return bytes;
}

// Fails the row unless `is_valid`.
bool check_parameter(std::string_view name, int32_t value, bool is_valid, Row& row) {
  if (!is_valid) row.fail(SqlState::kInvalidParameterValue, fmt::format("invalid value for parameter \"{}\": {}", name, value));
  return is_valid;
}

// Calls `visit` for each match from character `start` on, until it returns false. `parts` then has the match and its groups.
template <typename Visit>
void each_match(Regex& compiled, std::string_view text, int32_t start, std::span<re2::StringPiece> parts, Row& row, Visit visit) {
  if (!check_parameter("start", start, start >= 1, row)) return;
  if (start > 1 && static_cast<size_t>(start - 1) > count_characters(text)) return;
  size_t at = start == 1 ? 0 : char_offset(text, static_cast<size_t>(start - 1));
  RegexSearch search(compiled, text);
  while (at <= text.size() && search.find(at, parts)) {
    if (!visit()) return;
    at = next_search_offset(parts[0], text);
  }
  check_search(search, row);
}

// The optional arguments of regexp_replace.
struct ReplacedMatches {
  explicit ReplacedMatches(std::string_view letters = {}) : number(letters.contains('g') ? 0 : 1), flags(letters) {}
  explicit ReplacedMatches(int32_t from, int32_t nth = 1, std::string_view letters = {})
      : start(from), number(nth), flags(letters) {}
  int32_t start = 1;
  int32_t number;  // 0 for all
  std::string_view flags;
};

template <typename... Optional>
struct RegexpReplace {
  void operator()(std::string_view text, std::string_view pattern, std::string_view replacement, Optional... optional,
                  std::string& out, Row& row) {
    const ReplacedMatches which{optional...};
    if (!check_parameter("start", which.start, which.start >= 1, row)) return;
    if (!check_parameter("n", which.number, which.number >= 0, row)) return;
    Regex* const compiled = pattern_.of(pattern, which.flags, row);
    if (compiled == nullptr) return;
    const std::string rewrite = rewrite_of(replacement, compiled->program().NumberOfCapturingGroups());
    std::string problem;
    if (!compiled->program().CheckRewriteString(rewrite, &problem))
      return row.fail(SqlState::kInvalidRegularExpression, "invalid replacement: " + problem);
    parts_.resize(static_cast<size_t>(re2::RE2::MaxSubmatch(rewrite)) + 1);
    size_t copied = 0;
    int64_t found = 0;
    each_match(*compiled, text, which.start, parts_, row, [&] {
      if (++found < which.number) return true;
      const auto begin = static_cast<size_t>(parts_[0].data() - text.data());
      if (!row.charge(rewrite.size()) || !row.check_result_size(begin - copied + rewritten_bytes(rewrite, parts_))) return false;
      out += text.substr(copied, begin - copied);
      compiled->program().Rewrite(&out, rewrite, parts_.data(), static_cast<int>(parts_.size()));
      copied = begin + parts_[0].size();
      return which.number == 0;
    });
    if (!row.failed()) out += text.substr(copied);
  }
  CachedRegex pattern_;
  std::vector<re2::StringPiece> parts_;
};

// substring(text FROM pattern): the first capture group, or the whole match if there is none.
struct RegexpSubstring {
  bool operator()(std::string_view text, std::string_view pattern, std::string& out, Row& row) {
    Regex* const compiled = pattern_.of(pattern, "", row);
    if (compiled == nullptr) return false;
    re2::StringPiece parts[2];
    const size_t wanted = compiled->program().NumberOfCapturingGroups() > 0 ? 2 : 1;
    if (!find_once(*compiled, text, {parts, wanted}, row)) return false;
    if (parts[wanted - 1].data() == nullptr) return false;
    out += view(parts[wanted - 1]);
    return true;
  }
  CachedRegex pattern_;
};

template <typename... Optional>
struct RegexpCount {
  int32_t operator()(std::string_view text, std::string_view pattern, Optional... optional, Row& row) {
    return count(text, pattern, row, optional...);
  }
  int32_t count(std::string_view text, std::string_view pattern, Row& row, int32_t start = 1, std::string_view flags = {}) {
    int32_t matches = 0;
    re2::StringPiece match;
    if (Regex* const compiled = pattern_.of(pattern, flags, row))
      each_match(*compiled, text, start, {&match, 1}, row, [&] { return ++matches > 0; });
    return matches;
  }
  CachedRegex pattern_;
};

class NthMatch {
 public:
  // The Nth match, or one of its groups. Nullopt if there is none.
  std::optional<std::string_view> find(std::string_view text, std::string_view pattern, Row& row, int32_t start = 1,
                                       int32_t number = 1, std::string_view flags = {}, int32_t group = 0) {
    if (!check_parameter("n", number, number >= 1, row) || !check_parameter("subexpr", group, group >= 0, row)) return {};
    if (flags.contains('g')) row.fail(SqlState::kInvalidParameterValue, "this function does not support the \"global\" option");
    Regex* const compiled = row.failed() ? nullptr : pattern_.of(pattern, flags, row);
    if (compiled == nullptr) return {};
    const int groups = compiled->program().NumberOfCapturingGroups();
    parts_.resize(static_cast<size_t>(std::min(group, groups)) + 1);
    each_match(*compiled, text, start, parts_, row, [&] { return --number > 0; });
    // Without groups, the whole match counts as the first.
    if (number > 0 || group > std::max(groups, 1) || (parts_.size() > 1 && parts_.back().data() == nullptr)) return {};
    return view(parts_.back());
  }
  // The position of its first character, or with `end_option` 1 that of the next character after it; 0 if there is none.
  int32_t position(std::string_view text, std::string_view pattern, Row& row, int32_t start = 1, int32_t number = 1,
                   int32_t end_option = 0, std::string_view flags = {}, int32_t group = 0) {
    if (!check_parameter("endoption", end_option, end_option == 0 || end_option == 1, row)) return 0;
    const std::optional<std::string_view> found = find(text, pattern, row, start, number, flags, group);
    if (!found) return 0;
    const size_t bytes = static_cast<size_t>(found->data() - text.data()) + (end_option == 1 ? found->size() : 0);
    return static_cast<int32_t>(count_characters(text.substr(0, bytes))) + 1;
  }

 private:
  CachedRegex pattern_;
  std::vector<re2::StringPiece> parts_;
};
template <typename... Optional>
struct RegexpSubstr : NthMatch {
  bool operator()(std::string_view text, std::string_view pattern, Optional... optional, std::string& out, Row& row) {
    const std::optional<std::string_view> found = find(text, pattern, row, optional...);
    if (found) out += *found;
    return found.has_value();
  }
};
template <typename... Optional>
struct RegexpInstr : NthMatch {
  int32_t operator()(std::string_view text, std::string_view pattern, Optional... optional, Row& row) {
    return position(text, pattern, row, optional...);
  }
};
struct MatchesWith {
  bool operator()(std::string_view text, std::string_view pattern, std::string_view flags, Row& row) {
    Regex* const compiled = pattern_.of(pattern, flags, row);
    return compiled != nullptr && find_once(*compiled, text, {}, row);
  }
  CachedRegex pattern_;
};

void similar_with(std::string_view pattern, std::string_view escape, std::string& out, Row& row) {
  if (count_characters(escape) > 1) return row.fail(SqlState::kInvalidEscapeSequence, "invalid escape string");
  append_similar(pattern, escape, out);
}
void similar(std::string_view pattern, std::string& out) { append_similar(pattern, "\\", out); }

using RegexFlags = std::string_view;

constexpr Function kPatterns[] = {
    {"similar to", {kText}, kText, each<similar>},
    {"similar to", {kText, kText}, kText, each<similar_with>},
    {"regexp_count", {kText, kText}, kInteger, each_with<RegexpCount<>>},
    {"regexp_count", {kText, kText, kInteger}, kInteger, each_with<RegexpCount<int32_t>>},
    {"regexp_count", {kText, kText, kInteger, kText}, kInteger, each_with<RegexpCount<int32_t, RegexFlags>>},
    {"regexp_substr", {kText, kText}, kText, each_with<RegexpSubstr<>>},
    {"regexp_substr", {kText, kText, kInteger}, kText, each_with<RegexpSubstr<int32_t>>},
    {"regexp_substr", {kText, kText, kInteger, kInteger}, kText, each_with<RegexpSubstr<int32_t, int32_t>>},
    {"regexp_substr", {kText, kText, kInteger, kInteger, kText}, kText, each_with<RegexpSubstr<int32_t, int32_t, RegexFlags>>},
    {"regexp_substr",
     {kText, kText, kInteger, kInteger, kText, kInteger},
     kText,
     each_with<RegexpSubstr<int32_t, int32_t, RegexFlags, int32_t>>},
    {"regexp_instr", {kText, kText}, kInteger, each_with<RegexpInstr<>>},
    {"regexp_instr", {kText, kText, kInteger}, kInteger, each_with<RegexpInstr<int32_t>>},
    {"regexp_instr", {kText, kText, kInteger, kInteger}, kInteger, each_with<RegexpInstr<int32_t, int32_t>>},
    {"regexp_instr", {kText, kText, kInteger, kInteger, kInteger}, kInteger, each_with<RegexpInstr<int32_t, int32_t, int32_t>>},
    {"regexp_instr",
     {kText, kText, kInteger, kInteger, kInteger, kText},
     kInteger,
     each_with<RegexpInstr<int32_t, int32_t, int32_t, RegexFlags>>},
    {"regexp_instr",
     {kText, kText, kInteger, kInteger, kInteger, kText, kInteger},
     kInteger,
     each_with<RegexpInstr<int32_t, int32_t, int32_t, RegexFlags, int32_t>>},
    {"regexp_like", {kText, kText, kText}, kBoolean, each_with<MatchesWith>},
    {"~", {kText, kText}, kBoolean, each_with<Matches<true, false>>},
    {"!~", {kText, kText}, kBoolean, each_with<Matches<false, false>>},
    {"~*", {kText, kText}, kBoolean, each_with<Matches<true, true>>},
    {"!~*", {kText, kText}, kBoolean, each_with<Matches<false, true>>},
    {"regexp_like", {kText, kText}, kBoolean, each_with<Matches<true, false>>},
    {"regexp_replace", {kText, kText, kText}, kText, each_with<RegexpReplace<>>},
    {"regexp_replace", {kText, kText, kText, kText}, kText, each_with<RegexpReplace<RegexFlags>>},
    {"regexp_replace", {kText, kText, kText, kInteger}, kText, each_with<RegexpReplace<int32_t>>},
    {"regexp_replace", {kText, kText, kText, kInteger, kInteger}, kText, each_with<RegexpReplace<int32_t, int32_t>>},
    {"regexp_replace",
     {kText, kText, kText, kInteger, kInteger, kText},
     kText,
     each_with<RegexpReplace<int32_t, int32_t, RegexFlags>>},
    {"substring", {kText, kText}, kText, each_with<RegexpSubstring>},
};

// Functions that return arrays.

// Returns null and fails the row if the pattern or the flags are invalid.
RecentPattern* pattern_of(const ArrayRow& row) {
  const std::string_view flags = row.arguments.size() > 2 ? row.get<std::string_view>(2) : "";
  return valid_pattern(row.get<std::string_view>(1), flags, row);
}

// Nested groups each repeat the text that they match.
size_t captured_bytes(const std::vector<re2::StringPiece>& parts) {
  size_t bytes = 0;
  for (size_t i = parts.size() > 1 ? 1 : 0; i < parts.size(); ++i) bytes += parts[i].size() + 1;
  return bytes;
}

// The groups of a match as an array, or the whole match if the pattern has none.
std::string captured_array(const std::vector<re2::StringPiece>& parts) {
  std::string array;
  for (size_t i = parts.size() > 1 ? 1 : 0; i < parts.size(); ++i)
    parts[i].data() == nullptr ? array.push_back(kNullCell) : append_text_cell(array, view(parts[i]));
  return array;
}

void first_match(const ArrayRow& row) {
  RecentPattern* const recent = pattern_of(row);
  if (recent == nullptr) return;
  const auto text = row.get<std::string_view>(0);
  const auto add = [&](std::string_view array) { array.empty() ? row.out.add_null() : row.out.add_text(array); };
  if (const std::optional<std::string_view> known = recent->matches.find(text)) return add(*known);
  const int groups = recent->compiled->program().NumberOfCapturingGroups();
  std::vector<re2::StringPiece> parts(static_cast<size_t>(groups) + 1);
  std::string array;
  RegexSearch search(*recent->compiled, text);
  if (search.find(0, parts)) {
    if (!row.check_result_size(captured_bytes(parts))) return;
    array = captured_array(parts);
  }
  if (!check_search(search, row)) return;
  recent->matches.add(text, array);
  add(array);
}

// Returns each match as an array literal. The planner turns them into rows of arrays.
void all_matches(const ArrayRow& row) {
  RecentPattern* const recent = pattern_of(row);
  if (recent == nullptr) return;
  const auto text = row.get<std::string_view>(0);
  const bool is_one = row.arguments.size() < 3 || !row.get<std::string_view>(2).contains('g');
  const int groups = recent->compiled->program().NumberOfCapturingGroups();
  std::vector<re2::StringPiece> parts(static_cast<size_t>(groups) + 1);
  RegexSearch search(*recent->compiled, text);
  ColumnBuilder matches({kText});
  for (size_t at = 0; at <= text.size() && (matches.rows() == 0 || !is_one);) {
    if (!search.find(at, parts)) break;
    if (!row.check_result_size(matches.heap_bytes() + captured_bytes(parts))) return;
    matches.add_text(array_text(captured_array(parts), kText));
    at = next_search_offset(parts[0], text);
  }
  if (check_search(search, row)) row.out.add_text(array_from(*matches.finish()));
}

void split_by_pattern(const ArrayRow& row) {
  RecentPattern* const recent = pattern_of(row);
  if (recent == nullptr) return;
  const auto text = row.get<std::string_view>(0);
  RegexSearch search(*recent->compiled, text);
  ColumnBuilder parts({kText});
  size_t begin = 0;
  re2::StringPiece found;
  for (size_t at = 0; at < text.size() && search.find(at, {&found, 1});) {
    const auto place = static_cast<size_t>(found.data() - text.data());
    const size_t end = place + found.size();
    if (found.empty() &&
        (place >= text.size() || place == begin)) {  // an empty match splits between characters, but not at the ends
      if (place >= text.size()) break;
      at = next_search_offset(found, text);
      continue;
    }
    parts.add_text(text.substr(begin, place - begin));
    begin = end;
    at = next_search_offset(found, text);
  }
  parts.add_text(text.substr(begin));
  if (check_search(search, row)) row.out.add_text(array_from(*parts.finish()));
}

constexpr ArrayFunction kPatternArrays[] = {
    {"regexp_match", 2, 3, texts_to_texts, first_match},
    {"regexp_matches", 2, 3, texts_to_texts, all_matches},
    {"regexp_split_to_array", 2, 3, texts_to_texts, split_by_pattern},
    {"regexp_split_to_table", 2, 3, texts_to_texts, split_by_pattern},
};

}  // namespace

std::span<const Function> regex_functions() { return kPatterns; }
std::span<const ArrayFunction> regex_array_functions() { return kPatternArrays; }

}  // namespace weir::columnar
