#include "weir/sql/optimizer/rewrites.h"

#include <set>
#include <span>
#include <string>
#include <utility>

#include "weir/columnar/expression/conjuncts.h"
#include "weir/sql/optimizer/steps.h"

namespace weir::sql {
namespace {

// The texts of the conjuncts that are in all `branches` and cannot fail.
std::set<std::string> texts_in_all_branches(std::span<const ExpressionPtr> branches) {
  std::set<std::string> common;
  for (size_t i = 0; i < branches.size() && (i == 0 || !common.empty()); ++i) {
    std::set<std::string> remaining;
    for (const ExpressionPtr& conjunct : conjuncts_of(branches[i])) {
      if (conjunct->can_fail()) continue;
      std::string text = conjunct->text();
      if (i == 0 || common.contains(text)) remaining.insert(std::move(text));
    }
    common = std::move(remaining);
  }
  return common;
}

}  // namespace

std::vector<ExpressionPtr> with_common_conjuncts(const std::vector<ExpressionPtr>& conditions) {
  std::vector<ExpressionPtr> result;
  size_t count = conditions.size();
  for (const ExpressionPtr& condition : conditions) {
    // A junction that was flattened may have more operands than a call accepts.
    const bool is_candidate = condition->function() == "or" && condition->size() <= kConditionsMax;
    const std::set<std::string> common = is_candidate ? texts_in_all_branches(condition->operands()) : std::set<std::string>();
    if (common.empty() || count + common.size() > kConditionsMax) {
      result.push_back(condition);
      continue;
    }
    count += common.size();
    std::set<std::string> added;
    std::vector<ExpressionPtr> branches;
    for (const ExpressionPtr& branch : condition->operands()) {
      std::vector<ExpressionPtr> rest = {columnar::make_literal({{columnar::TypeKind::kBoolean}, true})};
      for (const ExpressionPtr& conjunct : conjuncts_of(branch)) {
        std::string text = conjunct->text();
        if (!common.contains(text))
          rest.push_back(conjunct);
        else if (added.insert(std::move(text)).second)
          result.push_back(conjunct);
      }
      branches.push_back(all_of(std::move(rest)));
    }
    result.push_back(checked_call("or", std::move(branches)));
  }
  return result;
}

}  // namespace weir::sql
