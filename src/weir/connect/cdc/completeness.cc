#include "weir/connect/cdc/completeness.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/is_among.h"

namespace weir::connect::cdc {
namespace {

// A change between varchar and text keeps the values, unless it rewrites the table.
uint32_t stored_type_of(const RelationColumn& column) {
  constexpr uint32_t kVarchar = 1043;
  constexpr uint32_t kPlainText = 25;
  return column.type == kVarchar ? kPlainText : column.type;
}

int64_t hash_of_columns(const CapturedTable& table, int64_t last_column) {
  uint32_t hash = 0;
  for (size_t i = 0; i < table.columns.size() && table.columns[i].number <= last_column; ++i) {
    const RowFormat::Field& field = table.format.fields[i];
    hash = crc32c(as_bytes(fmt::format("{}{}{};", table.columns[i].number, field.label, stored_type_of(field.column))), hash);
  }
  return hash;
}

DefinitionSummary summarize_definition(const CapturedTable& table) {
  uint32_t rows = crc32c(as_bytes(table.publication_version));
  for (const std::string& partition : table.partition_versions) rows = crc32c(as_bytes("," + partition), rows);
  DefinitionSummary summary{.rows = rows, .file = table.file, .columns = hash_of_columns(table, INT64_MAX)};
  for (const ColumnVersion& column : table.columns) {
    summary.last_column = column.number;
    if (!is_among(summary.xmins, column.xmin)) summary.xmins.push_back(column.xmin);
    if (column.is_text_column) summary.text_columns.push_back(column.number);
  }
  return summary;
}

}  // namespace

bool is_readable_as(const columnar::Type& written, const columnar::Type& declared) {
  using columnar::TypeKind;
  if (written == declared) return true;
  if (columnar::is_integer(written.kind))
    return columnar::is_integer(declared.kind) || (declared.kind == TypeKind::kNumeric && declared.scale >= 0);
  switch (written.kind) {
    case TypeKind::kNumeric:  // a smaller scale would round it
      return declared.kind == TypeKind::kNumeric &&
             (declared.precision == 0 || (written.precision > 0 && written.scale <= declared.scale));
    case TypeKind::kFloat4: return declared.kind == TypeKind::kFloat8;
    case TypeKind::kUuid: return declared.kind == TypeKind::kText;
    case TypeKind::kArray: return columnar::is_integer(written.element) && columnar::is_integer(declared.element);
    default: return false;
  }
}

void mark_outdated(const CapturedTable& table, size_t field, TableProgress& progress) {
  if (is_among(table.format.key, field)) progress.has_outdated_rows = true;
  const int64_t number = table.columns[field].number;
  if (!is_among(progress.outdated_columns, number)) progress.outdated_columns.push_back(number);
}

void observe_definition(const CapturedTable& table, bool added_empty_partitions, TableProgress& progress) {
  const DefinitionSummary now = summarize_definition(table);
  const std::optional<DefinitionSummary> before = std::exchange(progress.definition, now);
  if (progress.generation == 0) return;
  if (before ? before->rows != now.rows && !added_empty_partitions : progress.fingerprint != table.fingerprint) {
    progress.has_outdated_rows = true;
    progress.fingerprint = 0;
  }
  if (!before) return;
  const bool has_other_columns = hash_of_columns(table, before->last_column) != before->columns;
  // Otherwise ALTER COLUMN has only changed a constraint, a default or a limit.
  const bool may_alter_values = has_other_columns || now.file != before->file;
  for (size_t field = 0; field < table.columns.size(); ++field) {
    const ColumnVersion& column = table.columns[field];
    const bool is_altered = may_alter_values && !is_among(before->xmins, column.xmin);
    if (is_altered || column.number > before->last_column ||
        column.is_text_column != is_among(before->text_columns, column.number)) {
      mark_outdated(table, field, progress);
      progress.fingerprint = 0;
    }
  }
  // After DROP COLUMN nothing is outdated, but a snapshot removes the values from the topic.
  if (progress.fingerprint != 0) progress.fingerprint = has_other_columns ? 0 : table.fingerprint;
}

std::string added_partitions(const CapturedTable& before, const CapturedTable& after) {
  std::string oids;
  if (before.publication_version != after.publication_version ||
      !std::ranges::includes(after.partition_versions, before.partition_versions))
    return oids;
  for (const std::string& partition : after.partition_versions) {
    if (!std::ranges::binary_search(before.partition_versions, partition))
      oids.append(oids.empty() ? "" : ",").append(partition, 0, partition.find(':'));
  }
  return oids;
}

std::vector<size_t> fields_missing_from(const std::vector<RelationColumn>& columns, const CapturedTable& table) {
  std::vector<size_t> present;
  for (const RelationColumn& column : columns) {
    const std::optional<size_t> field = table.format.find(column.name);
    if (field && stored_type_of(table.format.fields[*field].column) == stored_type_of(column)) present.push_back(*field);
  }
  // Columns never move, so a name now belongs to another column.
  if (!std::ranges::is_sorted(present)) present.clear();
  std::vector<size_t> missing;
  for (size_t field = 0; field < table.columns.size(); ++field) {
    if (!std::ranges::binary_search(present, field)) missing.push_back(field);
  }
  return missing;
}

streams::ColumnDigests complete_columns(const CapturedTable& table, const SourceTable& relation,
                                        const std::vector<int64_t>& outdated) {
  streams::ColumnDigests digests;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    if (is_among(outdated, table.columns[i].number)) continue;
    const RowFormat::Field& field = table.format.fields[i];
    digests.add({field.column.name, field.type.type});
    const auto declared = std::ranges::find(relation.columns, field.column.name, &SourceTable::Column::name);
    if (declared != relation.columns.end() && declared->type != field.type.type) digests.add({declared->name, declared->type});
  }
  return digests;
}

}  // namespace weir::connect::cdc
