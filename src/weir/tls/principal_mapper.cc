#include "weir/tls/principal_mapper.h"

#include <algorithm>
#include <clocale>
#include <cwctype>

#include <fmt/core.h>
#include <re2/re2.h>

#include "weir/base/abbreviated_message.h"
#include "weir/base/regex_size.h"
#include "weir/base/utf8.h"

namespace weir::tls {
namespace {

constexpr int kGroupsMax = 20;
constexpr std::string_view kBlank = " \t\r\n";

enum class LetterCase : uint8_t { kUnchanged, kLower, kUpper };

// Maps one character to one character: "ß" is unchanged, whereas Java produces "SS".
std::string convert_case(std::string_view text, LetterCase target) {
  // Uses the C library's tables, independent of the system locale.
  static const locale_t letters = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  if (target == LetterCase::kUnchanged || letters == nullptr) return std::string(text);
  std::string out;
  while (!text.empty()) {
    const Character one = first_character(text);
    text.remove_prefix(one.bytes);
    const wint_t changed = target == LetterCase::kLower ? ::towlower_l(one.code, letters) : ::towupper_l(one.code, letters);
    append_utf8(out, changed);
  }
  return out;
}

struct Piece {
  std::string text;
  int group = -1;  // if not negative, a capture group instead of `text`
};

std::unexpected<Error> bad_rule(std::string_view rule, std::string_view why) {
  return fail(ErrorCode::kInvalidArgument, abbreviated_message(fmt::format("ssl.principal.mapping.rules: \"{}\" {}", rule, why)));
}

void skip_blank(std::string_view& text) { text.remove_prefix(std::min(text.find_first_not_of(kBlank), text.size())); }

// Removes the text up to and including the next unescaped slash, and returns it without the slash. Nullopt if there is none.
std::optional<std::string_view> take_to_slash(std::string_view& text) {
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\')
      ++i;
    else if (text[i] == '/') {
      const std::string_view part = text.substr(0, i);
      text.remove_prefix(i + 1);
      return part;
    }
  }
  return std::nullopt;
}

// Consumes the longest group number after a '$' that exists. Without a tenth group, "$10" is group 1 followed by "0".
int take_group(std::string_view& text, int groups) {
  int group = text.front() - '0';
  text.remove_prefix(1);
  while (!text.empty() && text.front() >= '0' && text.front() <= '9' && group * 10 + (text.front() - '0') <= groups) {
    group = group * 10 + (text.front() - '0');
    text.remove_prefix(1);
  }
  return group;
}

// Parses a replacement as Java's Matcher does. Returns nullopt if a '$' is not followed by a digit.
std::optional<std::vector<Piece>> pieces_of(std::string_view text, int groups) {
  std::vector<Piece> pieces(1);
  const auto is_group = [&] { return !text.empty() && text.front() >= '0' && text.front() <= '9'; };
  while (!text.empty()) {
    const char c = text.front();
    text.remove_prefix(1);
    if (c == '\\' && !text.empty()) {
      pieces.back().text += text.front();
      text.remove_prefix(1);
    } else if (c != '$') {
      pieces.back().text += c;
    } else if (!is_group()) {
      return std::nullopt;
    } else if (text.front() - '0' > groups) {
      pieces.back().text += c;  // as in Kafka, a reference to a nonexistent group is literal text
    } else {
      pieces.push_back({.text = "", .group = take_group(text, groups)});
      pieces.emplace_back();
    }
  }
  return pieces;
}

}  // namespace

struct PrincipalMapper::Rule {
  std::unique_ptr<const re2::RE2> pattern;  // null for DEFAULT
  std::vector<Piece> pieces;
  LetterCase letters = LetterCase::kUnchanged;

  std::optional<std::string> apply(const std::string& subject) const;
};

// As in Java's replaceAll, a pattern that can match the empty string matches once more at the end.
std::optional<std::string> PrincipalMapper::Rule::apply(const std::string& subject) const {
  if (pattern == nullptr) return subject;
  if (!re2::RE2::FullMatch(subject, *pattern)) return std::nullopt;
  const re2::StringPiece all(subject);
  re2::StringPiece groups[kGroupsMax + 1];
  const int count = pattern->NumberOfCapturingGroups() + 1;
  std::string name;
  size_t copied = 0;
  for (size_t from = 0; from <= all.size() && pattern->Match(all, from, all.size(), re2::RE2::UNANCHORED, groups, count);) {
    const auto begin = static_cast<size_t>(groups[0].data() - all.data());
    name.append(subject, copied, begin - copied);
    for (const Piece& piece : pieces) {
      if (piece.group >= 0)
        name.append(groups[piece.group].data(), groups[piece.group].size());
      else
        name += piece.text;
    }
    copied = begin + groups[0].size();
    from = copied;
    if (groups[0].empty()) from += copied < subject.size() ? first_character(std::string_view(subject).substr(copied)).bytes : 1;
  }
  name.append(subject, copied);
  return convert_case(name, letters);
}

PrincipalMapper::PrincipalMapper() = default;
PrincipalMapper::~PrincipalMapper() = default;
PrincipalMapper::PrincipalMapper(PrincipalMapper&&) noexcept = default;
PrincipalMapper& PrincipalMapper::operator=(PrincipalMapper&&) noexcept = default;

Result<std::unique_ptr<const PrincipalMapper::Rule>> PrincipalMapper::parse_rule(std::string_view& text) {
  constexpr std::string_view kDefault = "DEFAULT";
  constexpr std::string_view kRule = "RULE:";
  const std::string_view whole = text;
  auto rule = std::make_unique<Rule>();
  if (text.starts_with(kDefault)) {
    text.remove_prefix(kDefault.size());
    return rule;
  }
  if (!text.starts_with(kRule)) return bad_rule(whole, "is neither DEFAULT nor RULE:pattern/replacement/");
  text.remove_prefix(kRule.size());
  const std::optional<std::string_view> pattern = take_to_slash(text);
  const std::optional<std::string_view> replacement = pattern ? take_to_slash(text) : std::nullopt;
  if (!replacement) return bad_rule(whole, "is missing a slash; expected RULE:pattern/replacement/");
  if (is_regex_too_large(*pattern)) return bad_rule(whole, "has a pattern that is too large");
  re2::RE2::Options quiet;
  quiet.set_log_errors(false);
  auto compiled = std::make_unique<const re2::RE2>(re2::StringPiece(pattern->data(), pattern->size()), quiet);
  if (!compiled->ok()) return bad_rule(whole, fmt::format("has an invalid pattern: {}", compiled->error()));
  const int groups = compiled->NumberOfCapturingGroups();
  if (groups > kGroupsMax) return bad_rule(whole, fmt::format("has more than {} groups", kGroupsMax));
  std::optional<std::vector<Piece>> pieces = pieces_of(*replacement, groups);
  if (!pieces) return bad_rule(whole, "has a $ without a group number; write \\$ for a literal dollar sign");
  rule->pattern = std::move(compiled);
  rule->pieces = std::move(*pieces);
  if (text.starts_with('L')) rule->letters = LetterCase::kLower;
  if (text.starts_with('U')) rule->letters = LetterCase::kUpper;
  if (rule->letters != LetterCase::kUnchanged) text.remove_prefix(1);
  return rule;
}

Result<PrincipalMapper> PrincipalMapper::parse(std::string_view text) {
  PrincipalMapper rules;
  for (skip_blank(text); !text.empty(); skip_blank(text)) {
    if (!text.starts_with(',')) {
      WEIR_TRY(std::unique_ptr<const Rule> rule, parse_rule(text));
      rules.rules_.push_back(std::move(rule));
      skip_blank(text);
    }
    if (text.empty()) break;
    if (!text.starts_with(',')) return bad_rule(text, "is unexpected; expected a comma or the end of the rules");
    text.remove_prefix(1);
  }
  return rules;
}

std::optional<std::string> PrincipalMapper::apply(const std::string& subject) const {
  for (const auto& rule : rules_) {
    if (std::optional<std::string> name = rule->apply(subject)) return name;
  }
  return std::nullopt;
}

}  // namespace weir::tls
