// Decodes one column of one Parquet row group, page by page. Pure.
//
// Input: untrusted.
//
// Errors: kMalformedFile, kUnsupportedFeature.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/codec/gzip.h"
#include "weir/codec/zstd.h"
#include "weir/lake/parquet/parquet_encodings.h"
#include "weir/lake/parquet/parquet_schema.h"

namespace weir::lake {

struct PageCodecs {
  codec::Zstd zstd;
  codec::Gzip gzip;
};

class ParquetChunkReader {
 public:
  static constexpr int64_t kPageBytesMax = 256 << 20;  // also of a list
  static constexpr size_t kPageHeaderBytesMax = 16 << 20;
  static constexpr size_t kTextBytesTarget = 1 << 20;

  // `leaf` and `codecs` outlive the reader.
  ParquetChunkReader(const ParquetLeaf& leaf, const columnar::Type& type, PageCodecs& codecs, int64_t read_ahead_bytes);

  // `chunk` is a ColumnChunk of the footer.
  Result<void> open(const ThriftValue& chunk, int64_t file_bytes);
  // Decodes until `rows` rows or kTextBytesTarget are ready. If it returns a range, supply that and call it again.
  Result<std::optional<ByteRange>> fill(uint32_t rows);
  void supply(std::string_view bytes);
  uint32_t ready_rows() const { return ready_.rows(); }
  columnar::ColumnPtr take(uint32_t rows);

  bool is_at_end() const { return chunk_values_ == 0 && page_values_ == 0 && !has_open_list_ && ready_.rows() == 0; }
  size_t memory_bytes() const;

 private:
  Result<std::optional<ByteRange>> read_page();
  Result<std::optional<ByteRange>> request(int64_t missing_bytes) const;
  Result<void> decompress(int64_t codec, std::string_view body, int64_t bytes);
  Result<void> open_page(const ThriftValue& header, std::string_view body);
  Result<void> open_page_v1(const ThriftValue& header, std::string_view body, int64_t bytes);
  Result<void> open_page_v2(const ThriftValue& header, std::string_view body, int64_t bytes);
  Result<void> open_values(int64_t count, int64_t encoding, std::string_view bytes);
  Result<void> read_entry();
  Result<void> read_value(uint32_t level, columnar::ColumnBuilder& into);
  void close_list();

  const ParquetLeaf& leaf_;
  PageCodecs& codecs_;
  int64_t read_ahead_bytes_;
  int64_t codec_ = 0;
  ByteRange unread_;
  std::string input_;
  size_t consumed_ = 0;       // of input_
  int64_t chunk_values_ = 0;  // in the pages after the current one
  std::optional<ParquetDictionary> dictionary_;

  // The current page. The decoders point into page_ and input_, which change only between pages.
  Bytes page_;
  int64_t page_values_ = 0;
  HybridDecoder repetitions_;
  HybridDecoder definitions_;
  std::unique_ptr<ValueDecoder> values_;

  // A list ends where the next one begins, which may be in a later page.
  bool has_open_list_ = false;
  bool is_list_null_ = false;
  columnar::ColumnBuilder elements_;
  columnar::ColumnBuilder ready_;
};

}  // namespace weir::lake
