#include "weir/base/name_pattern.h"

#include <vector>

#include "weir/base/regex_size.h"

namespace weir {
namespace {

constexpr uint64_t kNamePatternBranchesMax = 2000;
// Costs are compilation times, relative to that of a literal byte.
constexpr uint64_t kNamePatternCostMax = 128 << 10;
constexpr uint64_t kSmallClassCost = 16;
constexpr uint64_t kNegatedClassCost = 64;
constexpr uint64_t kUnicodeClassCost = 4000;

uint64_t regex_escape_cost(char letter) {
  if (letter == 'p' || letter == 'P') return kUnicodeClassCost;
  if (std::string_view("DSWx").contains(letter)) return kNegatedClassCost;
  return std::string_view("dsw").contains(letter) ? kSmallClassCost : 0;
}

uint64_t regex_atom_cost(std::string_view atom) {
  uint64_t cost = atom.size();
  if (atom == ".") cost += kSmallClassCost;
  if (atom.starts_with('[')) cost += atom.contains('^') ? kNegatedClassCost : kSmallClassCost;
  for (size_t at = 1; at < atom.size(); ++at) {
    if (atom[at - 1] == '\\') cost += regex_escape_cost(atom[at]);
    if ((atom[at] & 0x80) != 0) cost += kSmallClassCost;
  }
  return cost;
}

// Counts only until the limit is exceeded.
uint64_t name_pattern_cost(std::string_view pattern) {
  using enum RegexToken::Kind;
  uint64_t cost = 0;
  uint64_t before_operand = 0;
  std::vector<uint64_t> before_groups;
  while (!pattern.empty() && cost <= kNamePatternCostMax) {
    const RegexToken token = take_regex_token(pattern);
    if (token.kind == kAtom || token.kind == kQuoted) before_operand = cost;
    if (token.kind == kOpen) before_groups.push_back(cost);
    if (token.kind == kClose && !before_groups.empty()) {
      before_operand = before_groups.back();
      before_groups.pop_back();
    }
    cost += (cost - before_operand) * (token.copies - 1);
    cost += token.kind == kAtom ? regex_atom_cost(token.text) : token.text.size();
  }
  return cost;
}

}  // namespace

bool is_name_pattern_too_large(std::string_view pattern) {
  return pattern.size() > kNamePatternCostMax || measure_regex(pattern).branches > kNamePatternBranchesMax ||
         name_pattern_cost(pattern) > kNamePatternCostMax;
}

}  // namespace weir
