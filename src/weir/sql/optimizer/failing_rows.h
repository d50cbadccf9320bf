// The rows of a plan step, with their errors as values (columnar/expression/failure.h). The parts of deferred_errors.cc. No I/O.
#pragma once

#include <vector>

#include "weir/sql/optimizer/steps.h"

namespace weir::sql {

// Expressions that report no error. The value is NULL where it has failed. `failure` is null if it cannot fail.
struct FailingValue {
  ExpressionPtr value;
  ExpressionPtr failure = {};
};

// The step's rows are those of `plan` that satisfy `condition`. All expressions read `plan`.
struct FailingRows {
  // The rows of a plan that cannot fail.
  static FailingRows of(PlanPtr plan);

  bool can_fail() const;
  // `expression` reads the step's columns, here and in the next function.
  FailingValue value_of(const ExpressionPtr& expression) const;
  // A value that is true for the rows that may satisfy `expression`, which may be null.
  FailingValue condition_of(const ExpressionPtr& expression) const;
  // The step's columns as expressions that report their errors.
  std::vector<ExpressionPtr> reporting_columns() const;
  // The same rows in a plan that has the columns of `plan`, beginning at `first`.
  FailingRows moved_to(const PlanPtr& wider, size_t first) const;
  // The same rows without a condition, in a plan whose columns are the values, named as in `schema`, and then the failures.
  FailingRows computed(const columnar::Schema& schema) const;

  PlanPtr plan;
  std::vector<FailingValue> columns = {};
  ExpressionPtr row_failure = {};  // an error leaves open whether the row exists; null if there can be none
  ExpressionPtr condition = {};
};

// The rows of all parts, like computed().
FailingRows union_of_failing_rows(std::vector<FailingRows> parts, const columnar::Schema& schema);

// Null stands for an expression that is always NULL, in the arguments and the results of these three.
ExpressionPtr first_failure(std::vector<ExpressionPtr> failures);
ExpressionPtr failure_where(const ExpressionPtr& condition, const ExpressionPtr& failure);
// `expression` reads the columns that are `by`.
ExpressionPtr substituted_failure(const ExpressionPtr& expression, const std::vector<ExpressionPtr>& by);

// The name of the added column at `position`. Copies of a subplan get equal names, so that they are still computed once.
std::string added_column_name(size_t position);
// Moves NOT below AND and OR. An AND in a condition can then treat NULL like false.
ExpressionPtr with_inner_negations(const ExpressionPtr& condition);

}  // namespace weir::sql
