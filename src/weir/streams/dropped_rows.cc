#include "weir/streams/dropped_rows.h"

#include <fmt/core.h>

namespace weir::streams {

std::optional<RecordPosition> record_position_of(const columnar::Batch& batch, uint32_t row) {
  const auto column = [&](std::string_view name, columnar::TypeKind kind) -> const columnar::Column* {
    const columnar::Column* found = nullptr;
    for (size_t i = 0; batch.schema != nullptr && i < batch.schema->fields.size() && i < batch.columns.size(); ++i) {
      if (batch.schema->fields[i].name != name) continue;
      if (found != nullptr) return nullptr;  // a join of two sources
      found = batch.columns[i].get();
    }
    const bool fits = found != nullptr && found->type.kind == kind && row < found->rows && !found->is_null(row);
    return fits ? found : nullptr;
  };
  const columnar::Column* const partitions = column("_partition", columnar::TypeKind::kInteger);
  const columnar::Column* const offsets = column("_offset", columnar::TypeKind::kBigint);
  if (partitions == nullptr || offsets == nullptr) return std::nullopt;
  return RecordPosition{PartitionIndex(partitions->get<int32_t>(row)), Offset(offsets->get<int64_t>(row))};
}

std::string location_of(std::string_view topic, RecordPosition record) {
  return fmt::format("topic \"{}\", partition {}, offset {}", topic, record.partition, record.offset);
}

}  // namespace weir::streams
