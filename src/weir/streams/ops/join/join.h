// The equi-join operator. Each change is first joined with the current rows of the other side, then added to its own side. This
// is correct for any order of changes, and for self-joins.
//
// Invariants:
// - On a preserved side of an outer join, a row without a match is emitted with NULL for the other side's columns. Such rows
//   change only in finish_epoch().
// - A key that contains NULL has no match, unless JoinKey::nulls_equal is set.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class Join final : public Operator {
 public:
  // `plan` is of kind kJoin. The tables are named after `name`.
  Join(const PlanNode& plan, const std::string& name);
  Step change(size_t input, const Batch& delta, Output& out) override;
  Step finish_epoch(const Frontier& at, Output& out) override;
  std::vector<Table*> tables() override { return {&sides_[0].rows, &sides_[1].rows}; }
  Step flush(const Frontier& at, Output& out) override { return delta_keys_ ? Step::kDone : finish_epoch(at, out); }
  size_t pending_bytes() const override { return touched_bytes_; }

 private:
  struct Side {
    SchemaPtr schema;
    bool is_preserved;
    Table rows;  // the join key, then the row's bytes -> count
  };
  // The state of a join key that changed in this epoch.
  struct Touched {
    std::array<bool, 2> had_rows;                                     // whether the side had rows when the epoch began
    std::array<std::unordered_map<std::string, int64_t>, 2> changes;  // for preserved sides: row -> weight
    size_t bytes = 0;
  };
  // Builds output rows from their left and right halves.
  class Pairs;
  struct DeltaKeys {
    std::vector<columnar::ColumnPtr> columns;
    std::vector<char> has_failed;  // indexed by row
  };

  DeltaKeys evaluate_keys(size_t input, const Batch& delta, Output& out) const;
  // Returns false if the key contains a NULL that cannot match.
  bool key_of(size_t input, const std::vector<columnar::ColumnPtr>& keys, uint32_t row, std::string& key) const;
  bool has_rows(size_t side, std::string_view key) const;
  void touch(const std::string& key, size_t side, std::string_view row, int64_t weight);
  void emit_unmatched_changes(size_t side, const std::string& key, const Touched& touched, Pairs& pairs) const;

  SchemaPtr schema_;
  std::vector<JoinKey> keys_;
  std::array<Side, 2> sides_;
  bool is_outer_;
  std::unordered_map<std::string, Touched> touched_;
  size_t touched_bytes_ = 0;
  // The point at which change() resumes after kMoreOutput.
  std::optional<DeltaKeys> delta_keys_;
  uint32_t next_row_ = 0;
  std::string next_match_;
};

}  // namespace weir::streams
