// Decodes the levels and values of a Parquet page one at a time, so that the memory does not depend on their number. Pure.
//
// Input: untrusted. It outlives the decoders, which return nullopt if it is malformed or has no more values.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/lake/byte_cursor.h"
#include "weir/lake/column_type.h"

namespace weir::lake {

// Parquet's hybrid of run-length encoding and bit-packing.
class HybridDecoder {
 public:
  explicit HybridDecoder(std::string_view bytes = {}, size_t bit_width = 0) : input_(bytes), bit_width_(bit_width) {}
  std::optional<uint32_t> next();

 private:
  ByteCursor input_;
  size_t bit_width_;
  // The current run.
  uint64_t size_ = 0;
  uint64_t index_ = 0;
  std::optional<uint32_t> repeated_;
  std::string_view packed_;
};

class ParquetDictionary {
 public:
  // `page` has PLAIN values of `width` bytes, or byte arrays if that is 0.
  ParquetDictionary(Bytes page, size_t width);
  std::optional<std::string_view> at(size_t index) const;
  size_t memory_bytes() const { return page_.capacity() + offsets_.capacity() * sizeof(uint32_t); }

 private:
  Bytes page_;
  size_t width_;
  std::vector<uint32_t> offsets_;  // of byte arrays
};

class ValueDecoder {
 public:
  virtual ~ValueDecoder() = default;
  // The value in PLAIN encoding without a length; a boolean is one byte. It is valid until the next call.
  virtual std::optional<std::string_view> next() = 0;
};

// `width` is as above. `dictionary` may be null. Errors: kUnsupportedFeature, kMalformedFile.
Result<std::unique_ptr<ValueDecoder>> make_value_decoder(int64_t encoding, std::string_view bytes, PhysicalType type,
                                                         size_t width, const ParquetDictionary* dictionary);

}  // namespace weir::lake
