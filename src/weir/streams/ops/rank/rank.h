// The general operator for window functions, top-N per partition and DISTINCT ON. It recomputes each changed partition, and
// emits the difference to the previous result. From planner version 5 it runs only what those in rank_operators.h cannot.
//
// Invariants:
// - The rows of a partition have a total order. Ties in ORDER BY are broken by the rows' bytes, so a restart changes nothing.
// - Results change only in finish_epoch().
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/ops/rank/rank_input.h"
#include "weir/streams/ops/rank/rank_operators.h"
#include "weir/streams/ops/rank/rank_pruning.h"
#include "weir/streams/ops/rank/rank_values.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class Rank final : public Operator {
 public:
  // `plan` is of kind kRank. The table is named after `name`.
  Rank(const PlanNode& plan, const std::string& name, RankClosing closing = {});
  Step change(size_t input, const Batch& delta, Output& out) override;
  Step finish_epoch(const Frontier& at, Output& out) override;
  std::vector<Table*> tables() override;
  Step flush(const Frontier& at, Output& out) override;
  size_t pending_bytes() const override { return touched_bytes_; }

 private:
  using Results = std::vector<Batch>;

  // Computes the result of the partition from its current rows.
  Results compute(const std::string& partition, int64_t failure_weight, Output& out) const;
  RankedPartition read(const std::string& partition) const;
  void emit_difference(const Results& before, const Results& after, Output& out) const;

  SchemaPtr input_schema_;
  SchemaPtr schema_;
  RankInput input_;
  std::vector<columnar::SortKey> order_;
  std::vector<RankFunction> functions_;
  bool only_numbers_rows_;
  uint64_t offset_;
  std::optional<uint64_t> limit_;
  // Maps (partition key, sort key, row bytes) to (count, sort key size, row).
  Table rows_;
  RankPruning pruning_;
  std::unordered_map<std::string, Results> touched_;  // the partitions changed in this epoch, with their previous results
  size_t touched_bytes_ = 0;
};

// Whether all functions of `rank`, a step of kind kRank, are row_number, rank or dense_rank.
bool only_numbers_rows(const PlanNode& rank);

}  // namespace weir::streams
