// The numbers of fields and enumerations are those of parquet.thrift in Apache Parquet's format specification.
#include "weir/lake/parquet/parquet_file.h"

#include <optional>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "weir/base/version.h"
#include "weir/lake/parquet/thrift_writer.h"

namespace weir::lake {
namespace {

using columnar::TypeKind;

constexpr std::string_view kParquetMagic = "PAR1";
constexpr int kElement = ThriftWriter::kElement;
constexpr auto kThriftStruct = ThriftWriter::Type::kStruct;

enum ParquetRepetition { kRequiredField = 0, kOptionalField = 1, kRepeatedField = 2 };
enum ParquetConvertedType {
  kConvertedUtf8 = 0,
  kConvertedList = 3,
  kConvertedDecimal = 5,
  kConvertedDate = 6,
  kConvertedMicros = 10
};
enum ParquetLogicalType {
  kLogicalString = 1,
  kLogicalList = 3,
  kLogicalDecimal = 5,
  kLogicalDate = 6,
  kLogicalTime = 7,
  kLogicalTimestamp = 8,
  kLogicalUuid = 14
};

// LogicalType, and the ConvertedType of older readers where one has the same meaning.
std::pair<std::optional<int>, std::optional<int>> parquet_annotations(const ColumnType& type) {
  if (type.is_string()) return {kLogicalString, kConvertedUtf8};
  switch (type.kind) {
    case TypeKind::kNumeric: return {kLogicalDecimal, kConvertedDecimal};
    case TypeKind::kDate: return {kLogicalDate, kConvertedDate};
    case TypeKind::kTime: return {kLogicalTime, std::nullopt};
    case TypeKind::kTimestamp: return {kLogicalTimestamp, std::nullopt};
    case TypeKind::kTimestamptz: return {kLogicalTimestamp, kConvertedMicros};
    case TypeKind::kUuid: return {kLogicalUuid, std::nullopt};
    default: return {};
  }
}

// SchemaElement
void write_leaf_element(ThriftWriter& out, std::string_view name, const ColumnType& type, int64_t id) {
  constexpr int kMicroseconds = 2;
  const auto [logical, converted] = parquet_annotations(type);
  out.begin(kElement).int32(1, static_cast<int>(type.physical));
  if (type.physical == PhysicalType::kFixed) out.int32(2, type.bytes);
  out.int32(3, type.is_required ? kRequiredField : kOptionalField).binary(4, name);
  if (converted) out.int32(6, *converted);
  if (logical == kLogicalDecimal) out.int32(7, type.scale).int32(8, type.precision);
  out.int32(9, id);
  if (logical) {
    out.begin(10).begin(*logical);
    if (logical == kLogicalDecimal) out.int32(1, type.scale).int32(2, type.precision);
    if (logical == kLogicalTime || logical == kLogicalTimestamp)
      out.boolean(1, type.kind == TypeKind::kTimestamptz).begin(2).begin(kMicroseconds).end().end();
    out.end().end();
  }
  out.end();
}

// FileMetaData.schema
void write_schema_elements(ThriftWriter& out, std::span<const FileColumn> columns) {
  size_t count = 1;
  for (const FileColumn& column : columns) count += column.type.is_list ? 3 : 1;
  out.list(2, kThriftStruct, count);
  out.begin(kElement).binary(4, "table").int32(5, std::ssize(columns)).end();
  for (const FileColumn& column : columns) {
    if (!column.type.is_list) {
      write_leaf_element(out, column.name, column.type, column.id);
      continue;
    }
    out.begin(kElement).int32(3, kOptionalField).binary(4, column.name).int32(5, 1).int32(6, kConvertedList).int32(9, column.id);
    out.begin(10).begin(kLogicalList).end().end().end();
    out.begin(kElement).int32(3, kRepeatedField).binary(4, "list").int32(5, 1).end();
    write_leaf_element(out, "element", column.type, column.element_id);
  }
}

// ColumnChunk, with ColumnMetaData and Statistics
void write_chunk_metadata(ThriftWriter& out, const FileColumn& column, const ColumnChunk& chunk) {
  constexpr int kZstdCodec = 6;
  out.begin(kElement).int64(2, 0).begin(3).int32(1, static_cast<int>(column.type.physical));
  out.list(2, ThriftWriter::Type::kInt32, 2).int32(kElement, kPlainEncoding).int32(kElement, kRleEncoding);
  out.list(3, ThriftWriter::Type::kBinary, column.type.is_list ? 3 : 1).binary(kElement, column.name);
  if (column.type.is_list) out.binary(kElement, "list").binary(kElement, "element");
  out.int32(4, kZstdCodec).int64(5, chunk.values).int64(6, chunk.uncompressed_bytes).int64(7, chunk.compressed_bytes);
  out.int64(9, chunk.offset);
  if (!column.type.is_list) {
    out.begin(12).int64(3, chunk.nulls);
    if (chunk.lower && chunk.upper) {
      out.binary(5, chunk.upper->value).binary(6, chunk.lower->value);
      out.boolean(7, chunk.upper->is_exact).boolean(8, chunk.lower->is_exact);
    }
    out.end();
  }
  out.end().end();
}

// FileMetaData
std::string parquet_footer(std::span<const FileColumn> columns, const ParquetFile& file) {
  std::string footer;
  ThriftWriter out(footer);
  out.int32(1, 1);
  write_schema_elements(out, columns);
  out.int64(3, file.rows).list(4, kThriftStruct, 1);

  out.begin(kElement).list(1, kThriftStruct, columns.size());
  int64_t uncompressed_bytes = 0;
  for (size_t i = 0; i < columns.size(); ++i) {
    write_chunk_metadata(out, columns[i], file.chunks[i]);
    uncompressed_bytes += file.chunks[i].uncompressed_bytes;
  }
  out.int64(2, uncompressed_bytes).int64(3, file.rows).int64(5, std::ssize(kParquetMagic));
  out.int64(6, std::ssize(file.content) - std::ssize(kParquetMagic)).end();

  out.binary(6, fmt::format("weir version {}", kVersion));
  // Readers ignore the bounds unless column_orders says that they follow the order of the type.
  out.list(7, kThriftStruct, columns.size());
  for (size_t i = 0; i < columns.size(); ++i) out.begin(kElement).begin(1).end().end();
  out.end();
  return footer;
}

}  // namespace

ParquetWriter::ParquetWriter(std::span<const FileColumn> columns, codec::Zstd& zstd) : columns_(columns) {
  for (const FileColumn& column : columns) encoders_.push_back(make_column_encoder(column.type, zstd));
}

Result<void> ParquetWriter::add(const columnar::Batch& batch) {
  WEIR_ASSERT(batch.columns.size() == columns_.size(), batch.columns.size(), columns_.size());
  rows_ += batch.rows;
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Result<void> added = encoders_[i]->add(*batch.columns[i]);
    if (!added) return fail(added.error().within(fmt::format("column \"{}\"", columns_[i].name)));
  }
  return {};
}

size_t ParquetWriter::memory_bytes() const {
  size_t bytes = 0;
  for (const std::unique_ptr<ColumnEncoder>& encoder : encoders_) bytes += encoder->memory_bytes();
  return bytes;
}

Result<ParquetFile> ParquetWriter::finish() {
  WEIR_ASSERT(rows_ > 0);
  ParquetFile file{std::string(kParquetMagic), rows_, {}};
  file.content.reserve(memory_bytes());
  for (std::unique_ptr<ColumnEncoder>& encoder : encoders_) {
    WEIR_TRY(ColumnChunk chunk, encoder->finish(file.content));
    file.chunks.push_back(std::move(chunk));
    encoder.reset();
  }
  const std::string footer = parquet_footer(columns_, file);
  const auto length = static_cast<uint32_t>(footer.size());
  file.content += footer;
  file.content.append(reinterpret_cast<const char*>(&length), sizeof length);
  file.content += kParquetMagic;
  return file;
}

}  // namespace weir::lake
