// Classifies the conjuncts of ON by the sides that they read, and builds a join from them. No I/O.
#pragma once

#include <optional>
#include <vector>

#include "weir/sql/optimizer/steps.h"

namespace weir::sql {

// The two inputs of a join. Conditions refer to the columns of the left input, followed by those of the right.
class JoinSides {
 public:
  JoinSides(const PlanNode& left, const PlanNode& right);

  // Both are true for a constant.
  bool reads_only_left(const columnar::Expression& expression) const;
  bool reads_only_right(const columnar::Expression& expression) const;
  // Converts an expression that reads only the right side to the columns of the right input.
  ExpressionPtr over_right(const columnar::Expression& expression) const { return expression.substitute(to_right_); }

  struct Comparison {
    streams::JoinKey sides;
    bool is_swapped = false;  // the first operand is the right side
  };
  // The operands of a binary operator, if each reads one of the sides.
  std::optional<Comparison> as_comparison(const columnar::Expression& condition) const;
  std::optional<streams::JoinKey> as_key(const columnar::Expression& condition) const;

 private:
  size_t left_width_;
  std::vector<ExpressionPtr> to_right_;
};

struct JoinConditions {
  std::vector<streams::JoinKey> keys;
  std::vector<ExpressionPtr> left;      // over the left input
  std::vector<ExpressionPtr> right;     // over the right input
  std::vector<ExpressionPtr> residual;  // read both sides and are not equalities
};
JoinConditions classify_join_conditions(const std::vector<ExpressionPtr>& conditions, const JoinSides& sides);

// A key that matches only if `condition`, which is over one input, is true.
streams::JoinKey key_for_condition(const ExpressionPtr& condition, bool is_left);

// A condition on one side filters that side, or becomes a key if the side is preserved. The residual is the condition of an outer
// join, and a filter above an inner join.
PlanPtr joined_on(const PlanPtr& left, const PlanPtr& right, JoinConditions conditions, bool keeps_left, bool keeps_right,
                  std::optional<streams::TemporalMatch> temporal = std::nullopt);

}  // namespace weir::sql
