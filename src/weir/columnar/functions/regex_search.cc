#include "weir/columnar/functions/regex_search.h"

#include <algorithm>
#include <tuple>

#include "weir/base/regex_size.h"
#include "weir/base/utf8.h"

namespace weir::columnar {
namespace {

constexpr uint64_t kRegexSearchUnits = 50;
constexpr uint64_t kDfaByteUnits = 4;
constexpr uint64_t kDfaStateByteUnits = 10;
constexpr uint64_t kNfaStepUnits = 10;  // for one atom and one byte

struct RunningMatch {
  RowWork* work = nullptr;  // null while other modules use RE2
  uint64_t nfa_units = 0;
};
constinit thread_local RunningMatch running_match;

// RE2's hooks have no result, so only an exception can end a match. RE2 calls them while its state is consistent.
struct MatchStopped {};

void charge_running_match(uint64_t units) {
  if (running_match.work != nullptr && !running_match.work->charge(units)) throw MatchStopped();
}

void install_regex_hooks() {
  re2::hooks::SetDFAStateCacheResetHook([](const re2::hooks::DFAStateCacheReset& reset) {
    charge_running_match(static_cast<uint64_t>(reset.state_budget) * kDfaStateByteUnits);
  });
  re2::hooks::SetDFASearchFailureHook([](const re2::hooks::DFASearchFailure&) { charge_running_match(running_match.nfa_units); });
}

// Lets each atom also match the end of the text. Null if there is no such program.
std::unique_ptr<re2::RE2> compile_partial(const re2::RE2& program) {
  std::string partial;
  for (std::string_view rest = program.pattern(); !rest.empty();) {
    const RegexToken token = take_regex_token(rest);
    if (token.kind == RegexToken::Kind::kQuoted) return nullptr;
    partial += token.kind == RegexToken::Kind::kAtom ? "(?:" + std::string(token.text) + "|\\z)" : std::string(token.text);
  }
  return is_regex_too_large(partial) ? nullptr : std::make_unique<re2::RE2>(partial, program.options());
}

}  // namespace

Regex::Regex(const std::string& pattern, const re2::RE2::Options& options)
    : program_(pattern, options),
      atoms_(measure_regex(pattern).atoms),
      has_repetition_(pattern.find_first_of("*+{") != std::string::npos) {
  constexpr uint64_t kInstructionUnits = 100;
  constexpr uint64_t kRejectedProgramUnits = 100'000'000;
  install_regex_hooks();
  if (program_.ok()) std::ignore = charge_work(static_cast<uint64_t>(program_.ProgramSize()) * kInstructionUnits);
  if (program_.error_code() == re2::RE2::ErrorPatternTooLarge) std::ignore = charge_work(kRejectedProgramUnits);
}

uint64_t Regex::compilation_units(std::string_view pattern) {
  constexpr uint64_t kAtomUnits = 300;
  constexpr uint64_t kUnicodeClassUnits = 100'000;
  const RegexSize size = measure_regex(pattern);
  return (pattern.size() + size.atoms) * kAtomUnits + size.branches * size.branches + size.unicode_classes * kUnicodeClassUnits;
}

RegexSearch::RegexSearch(Regex& regex, std::string_view text) : regex_(regex), text_(text) {
  // Whether the DFA fails depends on the states that earlier rows left in its cache, which must not decide this row's result.
  if (text.size() * regex.atoms_ * kNfaStepUnits > kRowWorkUnitsMax / 2 &&
      work_.charge(Regex::compilation_units(regex.program_.pattern())))
    uncached_ = std::make_unique<re2::RE2>(regex.program_.pattern(), regex.program_.options());
}

bool RegexSearch::find(size_t at, std::span<re2::StringPiece> parts) {
  constexpr uint64_t kGroupsPerStep = 16;  // the NFA copies the positions of all groups
  constexpr uint64_t kGroupByteUnits = 30;
  constexpr uint64_t kUncheckedGroupUnitsMax = 10'000'000;
  if (has_match_ && !charge_lookahead()) return false;
  const re2::RE2& program = uncached_ != nullptr ? *uncached_ : regex_.program_;
  // Groups are located by an NFA that reads the match and calls no hook, so the length of the match is checked first.
  const uint64_t nfa_byte_units = regex_.atoms_ * kNfaStepUnits * (1 + parts.size() / kGroupsPerStep);
  if (parts.size() > 1 && text_.size() - at > kUncheckedGroupUnitsMax / nfa_byte_units) {
    if (!run(program, text_, at, parts.first(1))) return false;
    const uint64_t units = std::min<uint64_t>(parts[0].size(), kRowWorkUnitsMax / nfa_byte_units + 1) * nfa_byte_units;
    if (units > kUncheckedGroupUnitsMax && !work_.charge(units)) return false;
  }
  if (!run(program, text_, at, parts)) return false;
  if (parts.empty()) return true;
  has_match_ = true;
  last_start_ = at;
  last_end_ = static_cast<size_t>(parts[0].end() - text_.data());
  return parts.size() == 1 || work_.charge((parts[0].size() + parts.size()) * kGroupByteUnits);
}

bool RegexSearch::run(const re2::RE2& program, std::string_view text, size_t at, std::span<re2::StringPiece> parts) {
  if (!work_.charge(kRegexSearchUnits)) return false;
  struct Reset {
    ~Reset() { running_match = {}; }
  } const reset;
  running_match = {&work_, (text.size() - at) * regex_.atoms_ * kNfaStepUnits};
  try {
    const bool is_found = program.Match({text.data(), text.size()}, at, text.size(), re2::RE2::UNANCHORED, parts.data(),
                                        static_cast<int>(parts.size()));
    const size_t end = is_found && !parts.empty() ? static_cast<size_t>(parts[0].end() - text.data()) : text.size();
    return work_.charge((end - at) * kDfaByteUnits) && is_found;
  } catch (const MatchStopped&) {
    return false;
  }
}

// A search reads beyond its match while a better one is possible: a*b|a reads all of aaaa for each a. The partial program shows
// whether the previous search was still undecided at the end of a window.
bool RegexSearch::charge_lookahead() {
  constexpr uint64_t kUnmeasuredBytesMax = 16 << 20;
  constexpr size_t kFirstWindowBytes = 64;
  constexpr size_t kWindowGrowth = 4;
  if (!regex_.has_repetition_) return true;
  const bool is_first = lookahead_bound_bytes_ <= kUnmeasuredBytesMax;
  lookahead_bound_bytes_ += text_.size() - last_end_;
  if (lookahead_bound_bytes_ <= kUnmeasuredBytesMax) return true;
  if (is_first && regex_.partial_ == nullptr) regex_.partial_ = compile_partial(regex_.program_);
  const bool can_measure = regex_.partial_ != nullptr && regex_.partial_->ok();
  for (size_t window = kFirstWindowBytes; can_measure && last_end_ + window < text_.size(); window *= kWindowGrowth) {
    size_t end = last_end_ + window;
    for (int i = 0; i < 3 && is_utf8_continuation(text_[end]); ++i) --end;  // to the start of a character
    re2::StringPiece match;
    if (!run(*regex_.partial_, text_.substr(0, end), last_start_, {&match, 1})) break;
    if (match.end() != text_.data() + end) return work_.charge(window - kFirstWindowBytes);
  }
  return work_.charge((text_.size() - last_end_) * kDfaByteUnits);
}

}  // namespace weir::columnar
