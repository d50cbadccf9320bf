// Sets of deleted rows, and Iceberg's position delete files. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "weir/lake/parquet/parquet_file.h"
#include "weir/lake/parquet/parquet_reader.h"

namespace weir::lake {

// Positions in one data file, as a bitmap.
class RowSet {
 public:
  static constexpr int64_t kRowsMax = INT32_MAX;

  // `position` is below kRowsMax.
  void insert(int64_t position);
  bool contains(int64_t position) const {
    return position / 64 < std::ssize(words_) && (words_[position / 64] >> (position % 64) & 1) != 0;
  }
  // The first position at or after `from`, or -1.
  int64_t next(int64_t from) const;
  int64_t size() const { return size_; }
  size_t memory_bytes() const { return words_.capacity() * sizeof(uint64_t); }

 private:
  std::vector<uint64_t> words_;
  int64_t size_ = 0;
};

// The path of a data file, and a position.
std::span<const FileColumn> position_delete_columns();
ParquetProjection position_delete_projection();

// `rows` has at least one position, by the path of its data file. Errors: those of ParquetWriter.
Result<ParquetFile> write_position_deletes(const std::map<std::string, const RowSet*>& rows);

}  // namespace weir::lake
