#include "weir/connect/cdc/completeness.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <span>
#include <utility>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/connect/cdc/row_counts.h"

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

int64_t hash_of_oldest_partitions(const CapturedTable& table, size_t count) {
  uint32_t sum = 0;
  for (size_t i = 0; i < count; ++i) sum += crc32c(as_bytes(table.partition_versions[i]));
  return sum;
}

bool may_have_other_rows(const CapturedTable& table, const DefinitionSummary& before, const DefinitionSummary& now) {
  // A new file is all that remains of a time in which the table was unlogged.
  if (before.file != now.file && !table.publishing.is_member) return true;
  // With this identity, the stream does not show that the key was not unique for a while.
  if (before.key_constraint != now.key_constraint && table.has_full_identity) return true;
  return before.rows != now.rows;
}

void observe_columns(const CapturedTable& table, const DefinitionSummary& before, TableProgress& progress) {
  const bool has_other_columns = hash_of_columns(table, before.last_column) != before.columns;
  // Otherwise ALTER COLUMN or GRANT has only changed a constraint, a default, a limit or a privilege.
  const bool may_alter_values = has_other_columns || table.file != before.file;
  for (size_t field = 0; field < table.columns.size(); ++field) {
    const ColumnVersion& column = table.columns[field];
    const bool is_altered = may_alter_values && !std::ranges::contains(before.xmins, column.xmin);
    const bool is_new = column.number > before.last_column || std::ranges::contains(before.omitted_columns, column.number);
    if (is_altered || is_new || column.is_text_column != std::ranges::contains(before.text_columns, column.number)) {
      mark_outdated(table, field, progress);
      progress.fingerprint = 0;
    }
  }
  // After DROP COLUMN nothing is outdated, but a snapshot removes the values from the topic.
  if (progress.fingerprint != 0) progress.fingerprint = has_other_columns ? 0 : table.fingerprint;
}

DefinitionSummary summarize_definition(const CapturedTable& table) {
  DefinitionSummary summary{.rows = crc32c(as_bytes(table.publication_version)),
                            .file = table.file,
                            .columns = hash_of_columns(table, INT64_MAX),
                            .partition_count = std::ssize(table.partition_versions),
                            .partitions = hash_of_oldest_partitions(table, table.partition_versions.size()),
                            .key_constraint = table.key_constraint};
  for (const NumberedColumn& column : table.stored_columns) {
    if (table.has_column_list && !table.format.find(column.name)) summary.omitted_columns.push_back(column.number);
  }
  for (const ColumnVersion& column : table.columns) {
    summary.last_column = column.number;
    if (!std::ranges::contains(summary.xmins, column.xmin)) summary.xmins.push_back(column.xmin);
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
  if (std::ranges::contains(table.format.key, field)) progress.has_outdated_rows = true;
  const int64_t number = table.columns[field].number;
  if (!std::ranges::contains(progress.outdated_columns, number)) progress.outdated_columns.push_back(number);
}

void observe_definition(const CapturedTable& table, bool added_empty_partitions, TableProgress& progress) {
  const std::vector<int64_t> added = added_partitions(table, progress);
  const DefinitionSummary now = summarize_definition(table);
  const std::optional<DefinitionSummary> before = std::exchange(progress.definition, now);
  if (progress.generation == 0) return;
  if (!added_empty_partitions) progress.new_partitions.insert(progress.new_partitions.end(), added.begin(), added.end());
  if (before ? may_have_other_rows(table, *before, now) || (before->partitions != now.partitions && added.empty())
             : progress.fingerprint != table.fingerprint) {
    progress.has_outdated_rows = true;
    progress.fingerprint = 0;
  }
  if (before) observe_columns(table, *before, progress);
}

std::vector<int64_t> added_partitions(const CapturedTable& table, const TableProgress& progress) {
  std::vector<int64_t> oids;
  if (!progress.definition) return oids;
  const auto known = static_cast<size_t>(progress.definition->partition_count);
  if (known >= table.partition_versions.size() || hash_of_oldest_partitions(table, known) != progress.definition->partitions)
    return oids;
  for (const std::string& version : std::span(table.partition_versions).subspan(known))
    std::from_chars(version.data(), version.data() + version.size(), oids.emplace_back());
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
    if (std::ranges::contains(outdated, table.columns[i].number)) continue;
    const RowFormat::Field& field = table.format.fields[i];
    digests.add({field.column.name, field.type.type});
    const auto declared = std::ranges::find(relation.columns, field.column.name, &SourceTable::Column::name);
    if (declared != relation.columns.end() && declared->type != field.type.type) digests.add({declared->name, declared->type});
  }
  if (table.is_keyless && outdated.empty()) digests.add({std::string(kRowIdColumn), {.kind = columnar::TypeKind::kText}});
  return digests;
}

}  // namespace weir::connect::cdc
