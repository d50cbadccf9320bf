// Orders the stored rows of one input of a join by a value, and finds the ranges of positions that a row of the other input can
// match. The ranges may include further rows, which the join's condition rejects.
//
// Format: an order is a class byte, then the value: 8 bytes for integers, dates, timestamps and floats, otherwise its key.
// - Single values are in class 0.
// - A row that stands for a range is ordered by its end, and classed by its width, so that a probe knows how far the end of a
//   matching row can be from its start. For strings and intervals the class is the length of the prefix that both ends share.
// - A row whose value cannot be computed is in the last class. Every probe visits it, and the condition reports the error.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/streams/ops/join/join_method.h"

namespace weir::streams {

// The positions with `from` <= position < `before`.
struct PositionRange {
  std::string from;
  std::string before;
};

// Appends the order of a single value that is not NULL.
void append_value_order(std::string& order, const columnar::Column& values, uint32_t row);
inline constexpr size_t kTimeOrderBytes = 1 + sizeof(TimestampUs);
std::string time_order(TimestampUs time, int order_class = 0);
TimestampUs time_of_order(std::string_view order);
// The least string that is greater than all positions that begin with `prefix`.
std::string after_prefix(std::string prefix);

class JoinBand {
 public:
  explicit JoinBand(BandSpec spec);
  bool is_ordered() const { return spec_.value != nullptr; }

  // Evaluates the values for a batch of this input. The next two functions refer to it.
  void evaluate_values(const columnar::Batch& batch);
  // Whether a NULL keeps the row from matching.
  bool has_null_value(uint32_t row) const { return value_.is_null(row) || start_.is_null(row); }
  void append_order(uint32_t row, std::string& order) const;

  // Evaluates the bounds for a batch of the other input. The next two functions refer to it.
  void evaluate_bounds(const columnar::Batch& batch);
  // Sets `ranges`, in ascending order, for a key whose orders have the given classes.
  void find_ranges(uint32_t row, uint64_t classes, std::vector<PositionRange>& ranges) const;
  // Removes from the `ranges` of one of the two rows the values that are strictly within the bounds of both.
  void remove_common_range(uint32_t row, uint32_t other_row, std::vector<PositionRange>& ranges) const;

 private:
  struct Values {
    columnar::ColumnPtr column;  // null without an expression
    std::vector<char> failed;    // empty, or indexed by row
    int64_t shift_us = 0;

    void evaluate(const ExpressionPtr& expression, const columnar::Batch& batch);
    bool has_failed(uint32_t row) const { return !failed.empty() && failed[row] != 0; }
    bool is_null(uint32_t row) const { return column != nullptr && column->is_null(row) && !has_failed(row); }
    bool is_known(uint32_t row) const { return column != nullptr && !column->is_null(row) && !has_failed(row); }
  };
  uint64_t number_of(const Values& values, uint32_t row) const;
  std::string order_of(const Values& values, uint32_t row, int order_class) const;
  std::string end_of_range(uint32_t row, int order_class) const;

  BandSpec spec_;
  bool has_numbers_ = false;  // values are encoded in 8 bytes
  Values value_;
  Values start_;
  Values lower_;
  Values upper_;
};

}  // namespace weir::streams
