// Advances the partial matches of one partition by a row, and decides which complete ones are results.
//
// Invariants:
// - The matches of a partition are sorted by their first row. Those with the same first row are sorted by the preference of the
//   quantifiers, and a complete one has no others beside it.
// - A complete match is a result once no earlier one is left, because that one's AFTER MATCH SKIP could pass over it.
#pragma once

#include <memory>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/streams/operator.h"
#include "weir/streams/ops/match/match_rows.h"

namespace weir::streams {

class MatchAutomaton {
 public:
  explicit MatchAutomaton(std::shared_ptr<const RowPattern> pattern);

  // The condition of `variable` over the input, if it depends only on the row that is tested; otherwise null.
  const ExpressionPtr& row_condition(size_t variable) const { return row_conditions_[variable]; }

  // Returns whether each of `matches`, in which `variable` has just taken the row, satisfies the variable's condition.
  using Test = FunctionRef<std::vector<bool>(size_t variable, std::span<const PartialMatch> matches)>;
  // Offers the row with this number to all matches, and to a new one with `deadline`.
  void advance(std::vector<PartialMatch>& matches, uint64_t number, TimestampUs deadline, Test test) const;
  // Removes the matches that needed a row by `time`, the results, and the matches that these skip. Returns the results.
  std::vector<PartialMatch> take_results(std::vector<PartialMatch>& matches, TimestampUs time, Output& out) const;

 private:
  bool precedes(const PartialMatch& a, const PartialMatch& b) const;
  void remove_redundant(std::vector<PartialMatch>& matches) const;

  std::shared_ptr<const RowPattern> pattern_;
  std::vector<ExpressionPtr> row_conditions_;
  size_t last_required_ = 0;        // the last variable that needs a row
  size_t row_conditions_from_ = 0;  // from this variable on, all have a row condition
};

}  // namespace weir::streams
