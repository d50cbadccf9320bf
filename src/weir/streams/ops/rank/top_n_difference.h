// Numbers the rows of a partition as they were before an epoch and as they are after it, and emits the difference between the two
// Top-N results.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/streams/ops/rank/rank_operators.h"
#include "weir/streams/ops/rank/rank_output.h"
#include "weir/streams/ops/rank/rank_row.h"

namespace weir::streams {

// The numbers of the last of some rows in order.
struct RankPosition {
  int64_t row_number = 0;
  int64_t rank = 0;
  int64_t dense_rank = 0;

  // Counts `copies` equal rows, which may be peers of the last row.
  void add(bool is_peer, int64_t copies) {
    if (!is_peer || row_number == 0) {
      rank = row_number + 1;
      ++dense_rank;
    }
    row_number += std::min(copies, TopNLimit::kUnlimited - row_number);
  }
  int64_t number(RankFunction::Kind kind) const {
    return kind == RankFunction::Kind::kRowNumber ? row_number : kind == RankFunction::Kind::kRank ? rank : dense_rank;
  }
  // Whether all further rows are beyond `limit`, unless they are peers of the last row.
  bool has_reached(const TopNLimit& limit) const {
    return (limit.numbering == RankFunction::Kind::kDenseRank ? dense_rank : row_number) >= limit.last;
  }
};

class TopNDifference {
 public:
  TopNDifference(const PlanNode& step, TopNLimit limit);

  void begin_partition();
  // Takes the next row in order, with its number of copies before and after the epoch. Returns whether it is now at or before
  // the end of the limit.
  bool add(std::string_view order, std::string_view row, int64_t before, int64_t after, Output& out);
  // Whether a next row with this key of ORDER BY was or is within the limit.
  bool can_include(std::string_view order) const;
  // Whether further rows are in the result regardless of their numbers, so that those without changes may be left out.
  bool includes_all() const;
  // Whether the rows after the epoch have reached the limit.
  bool is_full() const { return after_.position.has_reached(limit_); }

  const RankRowCodec& codec() const { return codec_; }
  RankOutput& output() { return output_; }

 private:
  struct Side {
    RankPosition position;
    bool has_peer = false;  // it has counted a row with the key `order_`
  };
  // The copies of a row that are in the result: those with a row number greater than `begin` and at most `end`.
  struct Copies {
    int64_t begin = 0;
    int64_t end = 0;
  };
  Copies count(Side& side, int64_t copies) const;
  void emit(std::string_view row, RankPosition position, int64_t weight, Output& out);
  void emit_numbered(std::string_view row, RankPosition position, Copies copies, Copies except, int64_t weight, Output& out);

  TopNLimit limit_;
  std::vector<RankFunction::Kind> functions_;
  size_t input_width_;
  bool has_row_number_ = false;  // among the functions
  bool needs_peers_;
  RankRowCodec codec_;
  RankOutput output_;
  Side before_;
  Side after_;
  std::string order_;  // of the last row, if needs_peers_
};

}  // namespace weir::streams
