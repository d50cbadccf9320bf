// Builds the ordered index of a sorted table that recovery has filled, in steps: it sorts chunks of the rows, and merges them.
//
// Invariants: the table does not change between two steps. It may be read.
#pragma once

#include "weir/streams/job/time_slice.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {

class OrderBuilder {
 public:
  explicit OrderBuilder(TableRows& rows) : rows_(rows) {}

  // Does a few milliseconds of work, and returns false if there was none.
  bool step();

 private:
  struct Chunk {
    std::string_view key;  // of entries[next]
    size_t next = 0;
    std::vector<Entry*> entries;
  };
  void sort_chunk();
  void merge_some();

  TableRows& rows_;
  size_t next_range_ = 0;
  std::vector<Chunk> chunks_;  // a heap, with the least key on top
  std::unique_ptr<KeyOrder> order_;
};

// Does nothing for a hashed table.
runtime::Task<void> build_order(TableRows* rows, TimeSlice* slice);

}  // namespace weir::streams
