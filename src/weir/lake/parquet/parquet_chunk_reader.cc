// The numbers of fields and enumerations are those of parquet.thrift in Apache Parquet's format specification.
#include "weir/lake/parquet/parquet_chunk_reader.h"

#include <bit>
#include <utility>

#include <fmt/core.h>

#include "weir/codec/crc32.h"
#include "weir/codec/snappy.h"
#include "weir/columnar/array.h"
#include "weir/lake/parquet/parquet_column.h"

namespace weir::lake {
namespace {

enum ParquetCodec { kUncompressedPages = 0, kSnappyPages = 1, kGzipPages = 2, kZstdPages = 6 };
enum ParquetPageType { kDataPageV1 = 0, kIndexPage = 1, kDictionaryPage = 2, kDataPageV2 = 3 };

std::unexpected<Error> malformed_page() { return fail(ErrorCode::kMalformedFile, "a Parquet page is malformed"); }

std::unexpected<Error> above_page_limit(std::string_view what) {
  return fail(ErrorCode::kUnsupportedFeature, fmt::format("{} exceeds {} bytes", what, ParquetChunkReader::kPageBytesMax));
}

}  // namespace

ParquetChunkReader::ParquetChunkReader(const ParquetLeaf& leaf, const columnar::Type& type, PageCodecs& codecs,
                                       int64_t read_ahead_bytes)
    : leaf_(leaf), codecs_(codecs), read_ahead_bytes_(read_ahead_bytes), elements_({.kind = leaf.wanted.kind}), ready_(type) {}

Result<void> ParquetChunkReader::open(const ThriftValue& chunk, int64_t file_bytes) {
  if (!chunk[1].binary().empty() || chunk[8]) return fail(ErrorCode::kUnsupportedFeature, "it is encrypted or in another file");
  const ThriftValue metadata = chunk[3];
  codec_ = metadata[4].integer();
  chunk_values_ = metadata[5].integer();
  unread_ = {metadata[9].integer(), metadata[7].integer()};
  if (const int64_t dictionary = metadata[11].integer(); dictionary > 0) unread_.offset = std::min(unread_.offset, dictionary);
  if (metadata[1].integer() != static_cast<int64_t>(leaf_.physical) || chunk_values_ < 0 || unread_.offset < 0 ||
      unread_.bytes < 0 || unread_.bytes > file_bytes - unread_.offset)
    return fail(ErrorCode::kMalformedFile, "its entry in the Parquet footer is malformed");
  return {};
}

Result<std::optional<ByteRange>> ParquetChunkReader::fill(uint32_t rows) {
  while (ready_.rows() < rows && ready_.heap_bytes() < kTextBytesTarget) {
    if (page_values_ > 0) {
      WEIR_CHECK(read_entry());
    } else if (chunk_values_ > 0) {
      WEIR_TRY(const std::optional<ByteRange> wanted, read_page());
      if (wanted) return wanted;
    } else if (has_open_list_) {
      close_list();
    } else {
      return fail(ErrorCode::kMalformedFile, "it has fewer rows than its row group");
    }
  }
  return std::nullopt;
}

void ParquetChunkReader::supply(std::string_view bytes) {
  WEIR_ASSERT(page_values_ == 0);
  input_.erase(0, std::exchange(consumed_, 0));
  input_ += bytes;
  unread_.offset += std::ssize(bytes);
  unread_.bytes -= std::ssize(bytes);
}

columnar::ColumnPtr ParquetChunkReader::take(uint32_t rows) {
  columnar::ColumnPtr all = ready_.finish();
  if (all->rows == rows) return all;
  columnar::ColumnBuilder taken(all->type);
  for (uint32_t row = 0; row < all->rows; ++row) (row < rows ? taken : ready_).add_from(*all, row);
  return taken.finish();
}

size_t ParquetChunkReader::memory_bytes() const {
  return input_.capacity() + page_.capacity() + (dictionary_ ? dictionary_->memory_bytes() : 0) + elements_.heap_bytes() +
         ready_.heap_bytes();
}

Result<std::optional<ByteRange>> ParquetChunkReader::request(int64_t missing_bytes) const {
  if (unread_.bytes == 0) return malformed_page();
  return ByteRange{unread_.offset, std::min(missing_bytes + read_ahead_bytes_, unread_.bytes)};
}

Result<std::optional<ByteRange>> ParquetChunkReader::read_page() {
  std::string_view rest = std::string_view(input_).substr(consumed_);
  const ThriftValue header = ThriftValue::parse(rest);
  if (!header) return rest.size() > kPageHeaderBytesMax ? malformed_page() : request(std::ssize(rest) + 1);
  const int64_t stored_bytes = header[3].integer();
  if (std::min(stored_bytes, header[2].integer()) < 0) return malformed_page();
  if (std::max(stored_bytes, header[2].integer()) > kPageBytesMax) return above_page_limit("a Parquet page");
  rest.remove_prefix(header.encoded_bytes());
  if (stored_bytes > std::ssize(rest)) return request(stored_bytes - std::ssize(rest));
  const std::string_view body = rest.substr(0, static_cast<size_t>(stored_bytes));
  consumed_ += header.encoded_bytes() + body.size();
  if (header[4] && static_cast<uint32_t>(header[4].integer()) != codec::crc32(as_bytes(body)))
    return fail(ErrorCode::kMalformedFile, "a Parquet page has a wrong checksum");
  WEIR_CHECK(open_page(header, body));
  return std::nullopt;
}

Result<void> ParquetChunkReader::decompress(int64_t codec, std::string_view body, int64_t bytes) {
  if (bytes < 0) return malformed_page();
  const auto size = static_cast<size_t>(bytes);
  Result<void> done;
  switch (body.empty() ? int64_t{kUncompressedPages} : codec) {
    case kUncompressedPages: page_ = to_bytes(body); break;
    case kSnappyPages: done = codec::Snappy().decompress(as_bytes(body), size, page_); break;
    case kGzipPages: done = codecs_.gzip.decompress(as_bytes(body), size, page_); break;
    case kZstdPages: done = codecs_.zstd.decompress(as_bytes(body), size, page_); break;
    default:
      return fail(ErrorCode::kUnsupportedFeature, "its compression is not supported; rewrite the file with zstd, snappy or gzip");
  }
  if (!done || page_.size() != size) return malformed_page();
  return {};
}

Result<void> ParquetChunkReader::open_page(const ThriftValue& header, std::string_view body) {
  constexpr int kPlainDictionaryEncoding = 2;
  const int64_t bytes = header[2].integer();
  switch (header[1].integer()) {
    case kDataPageV1: return open_page_v1(header[5], body, bytes);
    case kDataPageV2: return open_page_v2(header[8], body, bytes);
    case kIndexPage: return {};
    case kDictionaryPage: break;
    default: return malformed_page();
  }
  const int64_t encoding = header[7][2].integer();
  if (dictionary_ || (encoding != kPlainEncoding && encoding != kPlainDictionaryEncoding)) return malformed_page();
  WEIR_CHECK(decompress(codec_, body, bytes));
  dictionary_.emplace(std::exchange(page_, {}), leaf_.width);
  return {};
}

Result<void> ParquetChunkReader::open_page_v1(const ThriftValue& header, std::string_view body, int64_t bytes) {
  if ((leaf_.value_level > 0 && header[3].integer() != kRleEncoding) ||
      (leaf_.wanted.is_list && header[4].integer() != kRleEncoding))
    return fail(ErrorCode::kUnsupportedFeature, "its levels are not in Parquet's encoding RLE");
  WEIR_CHECK(decompress(codec_, body, bytes));
  ByteCursor page(as_text(page_));
  if (leaf_.wanted.is_list) repetitions_ = HybridDecoder(page.take_with_length(), 1);
  if (leaf_.value_level > 0) definitions_ = HybridDecoder(page.take_with_length(), std::bit_width(leaf_.value_level));
  return open_values(header[1].integer(), header[2].integer(), page.rest());
}

// The levels precede the compressed part.
Result<void> ParquetChunkReader::open_page_v2(const ThriftValue& header, std::string_view body, int64_t bytes) {
  ByteCursor page(body);
  repetitions_ = HybridDecoder(page.take(static_cast<uint64_t>(header[6].integer())), 1);
  definitions_ = HybridDecoder(page.take(static_cast<uint64_t>(header[5].integer())), std::bit_width(leaf_.value_level));
  if (page.has_failed()) return malformed_page();
  const int64_t level_bytes = std::ssize(body) - std::ssize(page.rest());
  WEIR_CHECK(decompress(header[7].is_false() ? int64_t{kUncompressedPages} : codec_, page.rest(), bytes - level_bytes));
  return open_values(header[1].integer(), header[4].integer(), as_text(page_));
}

Result<void> ParquetChunkReader::open_values(int64_t count, int64_t encoding, std::string_view bytes) {
  if (count < 0 || count > chunk_values_) return malformed_page();
  chunk_values_ -= count;
  page_values_ = count;
  WEIR_TRY(values_, make_value_decoder(encoding, bytes, leaf_.physical, leaf_.width, dictionary_ ? &*dictionary_ : nullptr));
  return {};
}

Result<void> ParquetChunkReader::read_entry() {
  --page_values_;
  const uint32_t level = leaf_.value_level == 0 ? 0 : definitions_.next().value_or(UINT32_MAX);
  if (level > leaf_.value_level) return malformed_page();
  if (!leaf_.wanted.is_list) return read_value(level, ready_);

  const std::optional<uint32_t> repetition = repetitions_.next();
  const bool has_element = level > leaf_.empty_list_level;
  if (repetition == 0U) {
    if (has_open_list_) close_list();
    has_open_list_ = true;
    is_list_null_ = level < leaf_.empty_list_level;
  } else if (repetition != 1U || !has_element || elements_.rows() == 0) {
    return malformed_page();
  }
  const size_t element_bytes = std::max(columnar::fixed_width(leaf_.wanted.kind), sizeof(uint32_t));
  if (elements_.heap_bytes() + elements_.rows() * element_bytes > kPageBytesMax) return above_page_limit("a list");
  return has_element ? read_value(level, elements_) : Result<void>();
}

Result<void> ParquetChunkReader::read_value(uint32_t level, columnar::ColumnBuilder& into) {
  if (level < leaf_.value_level) {
    into.add_null();
    return {};
  }
  const std::optional<std::string_view> value = values_->next();
  if (!value) return malformed_page();
  if (add_parquet_value(leaf_, *value, into)) return {};
  return fail(ErrorCode::kUnsupportedFeature, fmt::format("a value is not valid for type {}", columnar::name_of(into.type())));
}

void ParquetChunkReader::close_list() {
  has_open_list_ = false;
  if (is_list_null_)
    ready_.add_null();
  else
    ready_.add_text(columnar::array_from(*elements_.finish()));
}

}  // namespace weir::lake
