// Encodes one column of a Parquet row group: data pages of version 1, PLAIN values, zstd. Pure.
//
// A list is optional, has Parquet's standard three levels, and has optional elements.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "weir/base/error.h"
#include "weir/codec/zstd.h"
#include "weir/columnar/batch.h"
#include "weir/lake/column_type.h"

namespace weir::lake {

inline constexpr int kPlainEncoding = 0;
inline constexpr int kRleEncoding = 3;

// A bound of the values of a column, in PLAIN encoding without a length.
struct Bound {
  std::string value;
  bool is_exact = true;  // false if a long value was shortened
};

struct ColumnChunk {
  int64_t offset = 0;  // in the file
  int64_t compressed_bytes = 0;
  int64_t uncompressed_bytes = 0;
  int64_t values = 0;  // including NULLs and empty lists
  int64_t nulls = 0;
  int64_t nans = 0;
  // Absent for lists, and if there is a NaN, which readers order differently.
  std::optional<Bound> lower;
  std::optional<Bound> upper;
};

// Holds the pages of one column in compressed form until its file is complete.
class ColumnEncoder {
 public:
  virtual ~ColumnEncoder() = default;

  // Errors: kNumericValueOutOfRange if a value does not fit the declared type of its column; kNotNullViolation.
  virtual Result<void> add(const columnar::Column& values) = 0;
  virtual size_t memory_bytes() const = 0;
  // Appends the pages to `file`. Call it once.
  virtual Result<ColumnChunk> finish(std::string& file) = 0;
};

// `type` and `zstd` outlive the encoder.
std::unique_ptr<ColumnEncoder> make_column_encoder(const ColumnType& type, codec::Zstd& zstd);

}  // namespace weir::lake
