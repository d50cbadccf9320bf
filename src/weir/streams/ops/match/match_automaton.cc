#include "weir/streams/ops/match/match_automaton.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/core.h>

namespace weir::streams {

MatchAutomaton::MatchAutomaton(std::shared_ptr<const RowPattern> pattern) : pattern_(std::move(pattern)) {
  for (size_t i = 0; i < pattern_->variables.size(); ++i) {
    const PatternVariable& variable = pattern_->variables[i];
    std::vector<ExpressionPtr> arguments;
    for (const PatternValue& value : variable.values) {
      if (value.is_last_row() && value.variable.value_or(i) == i) arguments.push_back(value.argument);
    }
    const bool reads_one_row = arguments.size() == variable.values.size();
    row_conditions_.push_back(reads_one_row ? variable.condition->substitute(arguments) : nullptr);
    if (!reads_one_row) row_conditions_from_ = i + 1;
    if (variable.least > 0) last_required_ = i;
  }
}

void MatchAutomaton::advance(std::vector<PartialMatch>& matches, uint64_t number, TimestampUs deadline, Test test) const {
  std::vector<std::vector<PartialMatch>> candidates(last_required_ + 1);  // by the variable that would take the row
  const auto offer_to_next = [&](PartialMatch match) {
    match.counts.push_back(1);
    std::vector<PartialMatch>& next = candidates[match.counts.size() - 1];
    next.push_back(std::move(match));
  };
  for (PartialMatch& match : std::exchange(matches, {})) {
    const size_t current = match.counts.size() - 1;
    if (match.is_complete) {
      matches.push_back(std::move(match));
    } else if (match.counts.back() == pattern_->variables[current].most && !pattern_->variables[current].is_possessive()) {
      offer_to_next(std::move(match));
    } else {
      ++match.counts.back();
      candidates[current].push_back(std::move(match));
    }
  }
  offer_to_next({.start = number, .deadline = deadline});
  for (size_t current = 0; current < candidates.size(); ++current) {
    if (candidates[current].empty()) continue;
    const PatternVariable& variable = pattern_->variables[current];
    const std::vector<bool> fits = test(current, candidates[current]);
    for (size_t i = 0; i < fits.size(); ++i) {
      PartialMatch& match = candidates[current][i];
      const uint64_t count = match.counts.back();
      if (count > variable.least && !(fits[i] && variable.is_possessive())) {
        PartialMatch shorter = match;
        --shorter.counts.back();
        offer_to_next(std::move(shorter));
      }
      match.is_complete = current == last_required_ && count == variable.least;
      if (fits[i] && count <= variable.most.value_or(count)) matches.push_back(std::move(match));
    }
  }
  std::ranges::sort(matches, [this](const PartialMatch& a, const PartialMatch& b) { return precedes(a, b); });
  remove_redundant(matches);
}

bool MatchAutomaton::precedes(const PartialMatch& a, const PartialMatch& b) const {
  if (a.start != b.start) return a.start < b.start;
  if (a.is_complete != b.is_complete) return a.is_complete;
  for (size_t i = 0; i < std::min(a.counts.size(), b.counts.size()); ++i) {
    if (a.counts[i] != b.counts[i]) return (a.counts[i] > b.counts[i]) == pattern_->variables[i].is_greedy;
  }
  return false;
}

// Of the matches that have the same first row and accept the same further rows, only the preferred one can be a result.
void MatchAutomaton::remove_redundant(std::vector<PartialMatch>& matches) const {
  const auto state_of = [this](const PartialMatch& match) {
    const PatternVariable& variable = pattern_->variables[match.counts.size() - 1];
    return std::pair(match.counts.size(), std::min(match.counts.back(), variable.most.value_or(variable.least)));
  };
  std::set<std::pair<size_t, uint64_t>> states;
  for (PartialMatch& match : std::exchange(matches, {})) {
    if (matches.empty() || matches.back().start != match.start) {
      states.clear();
    } else {
      states.insert(state_of(matches.back()));
      if (matches.back().is_complete || (match.counts.size() > row_conditions_from_ && states.contains(state_of(match))))
        continue;
    }
    matches.push_back(std::move(match));
  }
}

std::vector<PartialMatch> MatchAutomaton::take_results(std::vector<PartialMatch>& matches, TimestampUs time, Output& out) const {
  using enum RowPattern::Skip;
  std::vector<PartialMatch> results;
  auto match = matches.begin();
  for (uint64_t next = 0; match != matches.end(); ++match) {
    if (match->start < next || (!match->is_complete && match->deadline <= time)) continue;
    if (!match->is_complete) break;
    if (pattern_->skip == kPastLastRow) next = match->rows_of(std::nullopt).second;
    if (pattern_->skip == kToFirst || pattern_->skip == kToLast) {
      const auto [begin, end] = match->rows_of(pattern_->skip_variable);
      const uint64_t target = pattern_->skip == kToFirst ? begin : end - 1;
      if (begin == end || target == match->start) {
        out.failed_rows.push_back(
            {fmt::format("AFTER MATCH SKIP cannot continue at \"{}\", which {} of the match",
                         pattern_->variables[pattern_->skip_variable].name, begin == end ? "has no row" : "is the first row")});
        continue;
      }
      next = target;
    }
    results.push_back(std::move(*match));
  }
  matches.erase(matches.begin(), match);
  return results;
}

}  // namespace weir::streams
