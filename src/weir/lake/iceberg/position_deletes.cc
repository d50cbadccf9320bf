#include "weir/lake/iceberg/position_deletes.h"

#include <bit>

namespace weir::lake {
namespace {

// Reserved by the table specification.
constexpr int64_t kDeletedPathFieldId = 2147483546;
constexpr int64_t kDeletedPositionFieldId = 2147483545;

ColumnType required_column_type(columnar::TypeKind kind) {
  ColumnType type = column_type({.kind = kind});
  type.is_required = true;
  return type;
}

}  // namespace

void RowSet::insert(int64_t position) {
  WEIR_ASSERT(position >= 0 && position < kRowsMax, position);
  if (contains(position)) return;
  if (position / 64 >= std::ssize(words_)) words_.resize(position / 64 + 1);
  words_[position / 64] |= uint64_t{1} << (position % 64);
  ++size_;
}

int64_t RowSet::next(int64_t from) const {
  for (; from / 64 < std::ssize(words_); from += 64 - from % 64)
    if (const uint64_t rest = words_[from / 64] >> (from % 64); rest != 0) return from + std::countr_zero(rest);
  return -1;
}

std::span<const FileColumn> position_delete_columns() {
  static const FileColumn columns[] = {{"file_path", required_column_type(columnar::TypeKind::kText), kDeletedPathFieldId},
                                       {"pos", required_column_type(columnar::TypeKind::kBigint), kDeletedPositionFieldId}};
  return columns;
}

ParquetProjection position_delete_projection() {
  auto schema = std::make_shared<columnar::Schema>();
  for (const FileColumn& column : position_delete_columns()) schema->fields.push_back({column.name, {.kind = column.type.kind}});
  return {schema, {kDeletedPathFieldId, kDeletedPositionFieldId}};
}

Result<ParquetFile> write_position_deletes(const std::map<std::string, const RowSet*>& rows) {
  codec::Zstd zstd;
  ParquetWriter writer(position_delete_columns(), zstd);
  columnar::BatchBuilder batch(position_delete_projection().schema);
  for (const auto& [path, positions] : rows) {
    for (int64_t position = positions->next(0); position >= 0; position = positions->next(position + 1)) {
      if (batch.is_full()) WEIR_CHECK(writer.add(batch.finish()));
      batch.column(0).add_text(path);
      batch.column(1).add<int64_t>(position);
      batch.end_row();
    }
  }
  WEIR_CHECK(writer.add(batch.finish()));
  WEIR_TRY(ParquetFile file, writer.finish());
  // Readers use the complete paths to skip the file.
  file.chunks[0].lower = Bound{rows.begin()->first};
  file.chunks[0].upper = Bound{rows.rbegin()->first};
  return file;
}

}  // namespace weir::lake
