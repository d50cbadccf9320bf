// The part of a condition that compares columns with values that are known before the rows are read. No I/O.
//
// Invariants: a KeyCondition holds for every row for which its condition is true, and possibly for others.
#pragma once

#include <optional>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/columnar/expression/expression.h"

namespace weir::sql {

// A column, possibly below casts that preserve its order, and calls that round or shift a time.
struct KeyColumn {
  size_t index = 0;
  int64_t margin_us = 0;  // by how much the value may differ from the column
};
std::optional<KeyColumn> as_key_column(const columnar::Expression& expression);

struct KeyCondition {
  enum class Kind : uint8_t {
    kAnd,  // true without operands
    kOr,
    kConstant,  // `value` is the condition
    // The others compare `column`.
    kEqual,
    kNotDistinct,
    kLess,
    kLessOrEqual,
    kGreater,
    kGreaterOrEqual,
    kNull,
    kNotNull,
    kLike,
    kStartsWith,
    kList,   // `value` is the whole IN expression
    kArray,  // equal to `element` of an element of `value`
    kJoin,   // equal to a value of AccessPlan::join_keys[join_key]
  };

  bool is_true() const { return kind == Kind::kAnd && operands.empty(); }

  Kind kind = Kind::kAnd;
  KeyColumn column = {};
  columnar::ExpressionPtr value = {};  // may contain parameters
  columnar::ExpressionPtr element = {};
  size_t join_key = 0;
  std::vector<KeyCondition> operands = {};
};

// `condition` may be null.
KeyCondition key_condition_of(const columnar::ExpressionPtr& condition);
// `kind` is kAnd or kOr.
KeyCondition combine_key_conditions(KeyCondition::Kind kind, std::vector<KeyCondition> operands);
// The condition in terms of other columns. It ignores those for which `column_for` returns nullopt.
KeyCondition with_key_columns(const KeyCondition& condition, FunctionRef<std::optional<KeyColumn>(size_t)> column_for);

// Whether an additional evaluation gives the same result and has no effect.
bool is_repeatable(const columnar::Expression& expression);

}  // namespace weir::sql
