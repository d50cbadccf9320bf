// The pattern of a kMatch step (MATCH_RECOGNIZE).
//
// The step's `columns` are its partition keys, and `order` sorts the rows that are equal in `time_column`. All of them are plain
// columns of its input.
//
// Invariants:
// - Each variable occurs once, so its rows in a match are consecutive.
// - Some variable needs a row. From the last such variable on, none is greedy.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/streams/plan.h"

namespace weir::streams {

inline constexpr size_t kPartialMatchesMax = 10'000;  // of one partition

// A value of the rows that one variable, or the whole pattern, has matched so far.
struct PatternValue {
  std::optional<size_t> variable;
  // FIRST(argument, offset) or LAST(argument, offset), unless `aggregate` is set. The expressions read the step's input.
  ExpressionPtr argument = {};
  bool is_first = false;
  uint64_t offset = 0;
  std::optional<columnar::Aggregate> aggregate = {};

  const columnar::Type& type() const { return aggregate ? aggregate->type : argument->type(); }
  bool is_last_row() const { return !aggregate && !is_first && offset == 0; }
};

struct PatternVariable {
  std::string name;
  uint64_t least = 1;
  std::optional<uint64_t> most = 1;
  bool is_greedy = false;        // never if `least` equals `most`
  ExpressionPtr condition = {};  // its columns are `values`, which include the row that is tested
  std::vector<PatternValue> values = {};

  // Whether the next variable gets only rows that fail this one's condition.
  bool is_possessive() const { return is_greedy && most != 1; }
  // "", "+?", "{2,5}"
  std::string quantifier() const;
};

struct RowPattern {
  enum class Skip : uint8_t { kToNextRow, kPastLastRow, kToFirst, kToLast };

  std::vector<PatternVariable> variables;
  std::optional<int64_t> within_us;  // the last row is less than this after the first
  Skip skip = Skip::kToNextRow;
  size_t skip_variable = 0;
  std::vector<PatternValue> results;      // the step's columns: the partition keys, the time of the last row, and others
  std::optional<size_t> position_column;  // an input column that the step replaces by numbers that ascend within a match

  // "PAST LAST ROW", or "TO FIRST" and the quoted variable.
  std::string skip_text(std::string (*quote)(std::string_view)) const;
};

// Part of the stored text of plans, so it must never change.
std::string pattern_text(const PlanNode& step);

// If `column` of the step is the time of a row of every match: how long after that time the match may still be undecided.
std::optional<int64_t> match_delay_us(const PlanNode& step, size_t column);

}  // namespace weir::streams
