#include "weir/sql/pg_catalog/system_rows.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/columnar/array.h"

namespace weir::sql {

using columnar::TypeKind;

columnar::SchemaPtr schema_of(const SystemRelation& relation) {
  columnar::Schema schema;
  for (const SystemColumn& column : relation.columns) schema.fields.push_back({std::string(column.name), type_of(*column.type)});
  if (!relation.is_view) {
    for (const std::string_view name : kHiddenSystemColumns) schema.fields.push_back({std::string(name), {TypeKind::kBigint}});
  }
  return std::make_shared<const columnar::Schema>(std::move(schema));
}

SystemRows::SystemRows(const SystemRelation& relation, columnar::TimestampUs now)
    : relation_(relation), now_(now), builder_(schema_of(relation)) {
  for (size_t i = 0; i < relation.columns.size(); ++i) {
    Cell& cell = default_row_.emplace_back();
    if (relation.columns[i].is_nullable) continue;
    switch (builder_.schema()->fields[i].type.kind) {
      case TypeKind::kBoolean: cell = false; break;
      case TypeKind::kFloat4:
      case TypeKind::kFloat8: cell = 0.0; break;
      case TypeKind::kText:
      case TypeKind::kBytea:
      case TypeKind::kArray: cell = std::string(); break;
      default: cell = int64_t{0}; break;
    }
  }
}

void SystemRows::end_row() {
  if (row_.empty()) return;
  for (size_t i = 0; i < row_.size(); ++i) builder_.column(i).add_value({builder_.schema()->fields[i].type, std::move(row_[i])});
  if (!relation_.is_view) {
    builder_.column(row_.size()).add(relation_.oid);
    builder_.column(row_.size() + 1).add(int64_t{0});
  }
  row_.clear();
  builder_.end_row();
  if (builder_.is_full()) batches_.push_back(builder_.finish());
}

SystemRows& SystemRows::add() {
  end_row();
  row_ = default_row_;
  return *this;
}

SystemRows& SystemRows::put(std::string_view column, Cell value) {
  const auto found = std::ranges::find(relation_.columns, column, &SystemColumn::name);
  WEIR_ASSERT(found != relation_.columns.end(), relation_.full_name, column);
  row_[static_cast<size_t>(found - relation_.columns.begin())] = std::move(value);
  return *this;
}

SystemRows& SystemRows::set_list(std::string_view column, std::span<const int64_t> values) {
  const size_t at =
      static_cast<size_t>(std::ranges::find(relation_.columns, column, &SystemColumn::name) - relation_.columns.begin());
  const columnar::Type element = columnar::element_of(builder_.schema()->fields.at(at).type);
  columnar::ColumnBuilder elements(element);
  for (const int64_t value : values) elements.add_value({element, value});
  return put(column, columnar::array_from(*elements.finish()));
}

std::vector<columnar::Batch> SystemRows::finish() {
  end_row();
  if (builder_.rows() > 0 || batches_.empty()) batches_.push_back(builder_.finish());
  return std::move(batches_);
}

}  // namespace weir::sql
