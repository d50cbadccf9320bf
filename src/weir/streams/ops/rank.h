// What a row is among others: window functions, the first rows of each partition, DISTINCT ON. The general operator: a partition
// that changed is computed anew, and the difference to what it gave before goes out.
//
// Holds    - rows of a partition have one order, also where ORDER BY leaves it open: then by their bytes. So a restart changes
//            nothing
//          - results change only in settle
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/ops/rank_values.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class Rank final : public Operator {
 public:
  // A node of kind kRank. Its table is named after `name`.
  Rank(const PlanNode& plan, const std::string& name);
  Step change(size_t input, const Batch& delta, Output& out) override;
  Step settle(const Frontier& at, Output& out) override;
  std::vector<Table*> tables() override { return {&rows_}; }
  size_t pending_bytes() const override { return touched_bytes_; }

 private:
  using Results = std::vector<Batch>;

  // What the partition gives, by its rows as they are now.
  Results compute(const std::string& partition, int64_t fault_weight, Output& out) const;
  RankedPartition read(const std::string& partition) const;
  void emit_difference(const Results& before, const Results& after, Output& out) const;

  SchemaPtr input_schema_;
  SchemaPtr schema_;
  std::vector<ExpressionPtr> partition_by_;
  std::vector<columnar::SortKey> order_;
  std::vector<RankFunction> functions_;
  uint64_t skipped_;
  std::optional<uint64_t> first_;
  // Partition, order, the row's bytes -> how often it is there, how many bytes say its order, and the row.
  Table rows_;
  std::unordered_map<std::string, Results> touched_;  // partitions that this epoch changed, and what they gave before
  size_t touched_bytes_ = 0;
};

}  // namespace weir::streams
