// A chunk: consecutive rows of one partition of a window function, stored as one table row under the key of the first.
//
// Format of the value, in counts and sized fields (rank_row.h):
// - One row: the sizes of its key's partition and order, its bounds, and then its result without a size. Until the end of the
//   epoch that inserts it, it may have zero bytes instead of a result, which never begins with one.
// - Several rows: the bytes 0x80 0x00, with which no count begins. Then for each row the two sizes, its key, bounds and result.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/streams/ops/rank/rank_changes.h"

namespace weir::streams {

class Table;

inline constexpr size_t kOverChunkRowsMax = 16;

// As Table::scan() or scan_back() has returned it.
struct OverChunk {
  std::string_view key;
  std::string_view value;
};

// Valid until its chunk is written.
struct OverRow {
  RankKey key;              // followed by a number that distinguishes equal rows
  std::string_view bounds;  // the key of each distinct RANGE offset, as sized fields
  std::string_view result;  // empty until it is computed; see over_window.cc
  OverChunk chunk = {};

  size_t bytes() const { return key.bytes.size() + result.size(); }
};

OverRow first_row_of(const OverChunk& chunk);
// Replaces `row` with the next row of its chunk. Returns false if there is none.
bool advance_in_chunk(OverRow& row);

// Rewrites one chunk at a time, at a position that only moves forward. The table does not change until close().
class OverChunkEditor {
 public:
  OverChunkEditor(Table& table, size_t rows_max) : table_(table), rows_max_(rows_max) {}

  // Closes the current chunk, and moves before the first row of `chunk`. Without an open chunk, insert() begins a new one.
  void open(const OverChunk& chunk);
  bool has_open(const OverChunk& chunk) const { return chunk.key.data() == stored_.key.data(); }
  // Moves past the rows whose keys are less than `key`.
  void seek(std::string_view key);
  // The row before the position. It is valid until the next call of another method.
  std::optional<OverRow> previous() const;
  void erase_previous();
  // A row after the end of an unchanged chunk begins a new one, so that appending does not log earlier rows again.
  void insert(const OverRow& row);
  // Moves past `row`, which is from the open chunk, and replaces its result.
  void set_result(const OverRow& row, std::string_view result);
  // Writes the changes, as several chunks if necessary.
  void close();

 private:
  enum class Change : uint8_t { kNone, kResults, kRows };

  void add(const OverRow& row, std::string_view result);
  void pass_next(std::string_view result);
  void write_chunks();
  void write_chunk(size_t begin, size_t end);

  Table& table_;
  size_t rows_max_;
  OverChunk stored_;
  std::optional<OverRow> next_;  // the row of `stored_` after the position
  std::string passed_;           // the rows before the position, in the format for several rows
  std::vector<size_t> offsets_;  // of each of them
  Change change_ = Change::kNone;
  std::string value_;
  size_t result_bytes_ = 0;  // the expected size of a result
};

}  // namespace weir::streams
