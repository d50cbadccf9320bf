// The operators that usually replace the general one (rank.h) for a step of kind kRank. sql/optimizer/rank_methods.cc chooses
// them.
//
// Invariants, for all of them:
// - Ties in ORDER BY are broken by the values of all columns, so results depend on neither arrival order nor epochs.
// - Results change only in finish_epoch(), which emits only the rows that differ.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "weir/streams/plan.h"

namespace weir::streams {

class Operator;

// The key whose values the watermark closes. A row with a closed value is late, and results stay when their state is deleted.
struct RankClosing {
  enum class Kind : uint8_t {
    kNever,
    kPartition,  // partition key number `key`
    kOrder,      // the first key of ORDER BY, which is ascending with NULLS LAST
  };
  Kind kind = Kind::kNever;
  size_t key = 0;
  int64_t delay_us = 0;  // a value is closed when the watermark reaches the value plus this
};

// Keeps the rows of a partition whose number is greater than `skipped` and at most `last`.
struct TopNLimit {
  static constexpr int64_t kUnlimited = INT64_MAX / 2;

  RankFunction::Kind numbering = RankFunction::Kind::kRowNumber;  // or kRank or kDenseRank, for which `skipped` is 0
  int64_t skipped = 0;
  int64_t last = kUnlimited;
};

// The functions of a Top-N step are row_number, rank and dense_rank. Both operators honor PlanNode::ttl_time.
// The first stores each partition as one row of a hash table. It requires append-only input and a limit on row_number.
inline constexpr int64_t kPackedTopNRowsMax = 16;
std::unique_ptr<Operator> make_packed_top_n(const PlanNode& step, const std::string& name, TopNLimit limit, RankClosing closing);
// The second stores rows in a sorted table: all of them if the input has retractions, and otherwise those within the limit.
std::unique_ptr<Operator> make_sorted_top_n(const PlanNode& step, const std::string& name, TopNLimit limit, RankClosing closing,
                                            bool is_append_only);

// Computes window functions for the rows whose frames have changed. All functions of `step` must be incremental.
// Without `has_chunks`, each row is a row of the table, as release 0.3.0 expects.
bool is_incremental(const RankFunction& function);
std::unique_ptr<Operator> make_over_window(const PlanNode& step, const std::string& name, RankClosing closing, bool has_chunks);

}  // namespace weir::streams
