#include "weir/connect/lake_sink/changelog.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"

namespace weir::connect {

using columnar::Batch;

namespace {

Batch as_changelog(Batch batch, const columnar::SchemaPtr& changelog, std::string_view positive_operation, int64_t rows_before) {
  columnar::ColumnBuilder operations({.kind = columnar::TypeKind::kText});
  columnar::ColumnBuilder numbers({.kind = columnar::TypeKind::kBigint});
  for (uint32_t row = 0; row < batch.rows; ++row) {
    operations.add_text(batch.weight(row) > 0 ? positive_operation : "delete");
    numbers.add<int64_t>(rows_before + row + 1);
  }
  batch.schema = changelog;
  batch.columns.push_back(operations.finish());
  batch.columns.push_back(numbers.finish());
  batch.weights.clear();
  return batch;
}

}  // namespace

Result<columnar::Schema> changelog_schema(const columnar::Schema& schema) {
  columnar::Schema changelog = schema;
  for (const auto& [name, kind] : {std::pair("_op", columnar::TypeKind::kText), std::pair("_seq", columnar::TypeKind::kBigint)}) {
    if (schema.find(name)) {
      return fail(
          SqlState::kDuplicateColumn,
          fmt::format("a lake sink adds the column \"{}\" to rows that can change; rename the column of that name", name));
    }
    changelog.fields.push_back({name, {.kind = kind}});
  }
  return changelog;
}

Batch changelog_truncation(const columnar::SchemaPtr& changelog, int64_t rows_before) {
  Batch nulls;
  nulls.rows = 1;
  for (size_t i = 0; i + 2 < changelog->fields.size(); ++i)
    nulls.columns.push_back(columnar::null_column(changelog->fields[i].type, 1));
  return as_changelog(std::move(nulls), changelog, "truncate", rows_before);
}

ChangelogRows::ChangelogRows(columnar::SchemaPtr changelog, const Batch& changes, bool has_key)
    : changelog_(std::move(changelog)), changes_(changes), has_key_(has_key) {}

Batch ChangelogRows::next(int64_t rows_before) {
  const std::string_view operation = has_key_ ? "upsert" : "insert";
  if (std::all_of(changes_.weights.begin(), changes_.weights.end(), [](int64_t weight) { return std::abs(weight) == 1; })) {
    row_ = changes_.rows;
    return as_changelog(changes_, changelog_, operation, rows_before);
  }
  columnar::BatchBuilder copies(changes_.schema);
  while (!is_done() && !copies.is_full()) {
    const int64_t weight = changes_.weight(row_);
    copies.add_row(changes_, row_, weight > 0 ? 1 : -1);
    if (++copies_ < std::abs(weight)) continue;
    ++row_;
    copies_ = 0;
  }
  return as_changelog(copies.finish(), changelog_, operation, rows_before);
}

}  // namespace weir::connect
