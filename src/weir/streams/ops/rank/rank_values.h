// Evaluates window functions over the rows of one partition. Performs no I/O.
#pragma once

#include <span>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/streams/plan.h"

namespace weir::streams {

// The rows of a partition, in order.
struct RankedPartition {
  std::vector<columnar::Batch> batches;
  std::vector<size_t> peers_begin;  // for each row, the half-open range of its peers in the order
  std::vector<size_t> peers_end;

  size_t rows() const { return peers_begin.size(); }
};

// Returns one column for each batch of `partition`.
std::vector<columnar::ColumnPtr> values_of(const RankFunction& function, const RankedPartition& partition,
                                           std::span<const columnar::SortKey> order, columnar::RowErrors& errors);

}  // namespace weir::streams
