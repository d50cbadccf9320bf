// Pairs of rows of two inputs whose keys are equal. Each change meets the rows that the other side has by then, then joins its
// own side: right for any order of changes, and for a relation joined with itself.
//
// Holds    - a row without a partner comes once, with NULL for the other side's columns, when its side is kept; such rows change
//            only in settle
//          - a key with NULL in it has no partner, unless that key says that NULL equals NULL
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
  // A node of kind kJoin. Its tables are named after `name`.
  Join(const PlanNode& plan, const std::string& name);
  Step change(size_t input, const Batch& delta, Output& out) override;
  Step settle(const Frontier& at, Output& out) override;
  std::vector<Table*> tables() override { return {&sides_[0].rows, &sides_[1].rows}; }
  size_t pending_bytes() const override { return touched_bytes_; }

 private:
  struct Side {
    SchemaPtr schema;
    bool is_preserved;
    Table rows;  // the join's key, then the row's bytes -> how often it is there
  };
  // Of a join's key that this epoch changed.
  struct Touched {
    std::array<bool, 2> had_rows;                                     // whether the side had rows when the epoch began
    std::array<std::unordered_map<std::string, int64_t>, 2> changes;  // of kept sides: row, weight
    size_t bytes = 0;
  };
  // Rows that go out, the two halves of each beside one another.
  class Pairs;
  struct DeltaKeys {
    std::vector<columnar::ColumnPtr> columns;
    std::vector<char> has_failed;  // by row
  };

  DeltaKeys evaluate_keys(size_t input, const Batch& delta, Output& out) const;
  // False: it has no partner.
  bool key_of(size_t input, const std::vector<columnar::ColumnPtr>& keys, uint32_t row, std::string& key) const;
  bool has_rows(size_t side, std::string_view key) const;
  void touch(const std::string& key, size_t side, std::string_view row, int64_t weight);
  void settle_side(size_t side, const std::string& key, const Touched& touched, Pairs& pairs) const;

  SchemaPtr schema_;
  std::vector<JoinKey> keys_;
  std::array<Side, 2> sides_;
  bool is_outer_;
  std::unordered_map<std::string, Touched> touched_;
  size_t touched_bytes_ = 0;
  // Where a change that had too much to say goes on.
  std::optional<DeltaKeys> delta_keys_;
  uint32_t next_row_ = 0;
  std::string next_match_;
};

}  // namespace weir::streams
