// A list of rows with their weights, as a byte string for a table. Pure.
//
// Format: for each row, its weight as a zigzag varint, its size as a varint, and the row (columnar/row.h).
#pragma once

#include <string>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/base/varint.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/rank/rank_row.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {

struct WeightedRow {
  int64_t weight = 0;
  std::string_view row;

  // Removes the first row of `list`.
  static WeightedRow take(std::string_view& list) { return {unzigzag(take_count(list)), take_sized(list)}; }

  void append_to(std::string& list) const {
    append_count(list, zigzag(weight));
    append_sized(list, row);
  }
  void add_to(columnar::BatchBuilder& rows) const { read_stored_row(row, rows, weight); }
};

inline void append_weighted_rows(std::string& list, const columnar::Batch& batch) {
  std::string bytes;
  for (uint32_t row = 0; row < batch.rows; ++row) {
    bytes.clear();
    append_row(bytes, batch, row);
    WeightedRow{batch.weight(row), bytes}.append_to(list);
  }
}

}  // namespace weir::streams
