// Decodes columns of a Parquet file, which are selected by their Iceberg field IDs. Pure: it asks for the bytes that it needs.
//
// Input: untrusted.
//
// Invariants:
// - Rows are returned in the order of the file, and no value is rounded.
// - The memory holds the footer and, for each selected column, its dictionary, one page and the bytes read ahead.
//
// Errors: kMalformedFile; kUnsupportedFeature for valid Parquet that cannot be read, or not as the given type. The reader must be
// discarded after an error.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/columnar/batch.h"

namespace weir::lake {

struct ParquetProjection {
  // The file's column must have the type that column_type() gives for the field, or one that Iceberg can promote to it.
  columnar::SchemaPtr schema;
  // One for each field; for an array, the ID of the list. A field whose ID the file lacks is NULL.
  std::vector<int64_t> field_ids;
};

struct ByteRange {
  int64_t offset = 0;
  int64_t bytes = 0;
};

class ParquetReader {
 public:
  static constexpr int64_t kReadAheadBytes = 4 << 20;

  // At most one member is set, and none at the end of the file.
  struct Step {
    std::optional<ByteRange> wanted = {};  // pass these bytes to supply() before the next step
    std::optional<columnar::Batch> batch = {};
  };

  // The columns share `read_ahead_bytes`. A file up to that size is requested at once.
  ParquetReader(int64_t file_bytes, ParquetProjection projection, int64_t read_ahead_bytes = kReadAheadBytes);
  ~ParquetReader();

  Result<Step> next();
  Result<void> supply(std::string bytes);
  size_t memory_bytes() const;

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::lake
