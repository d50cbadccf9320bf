#include "weir/lake/iceberg/compaction.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace weir::lake {

namespace {

constexpr size_t kFilesPerMergeMax = 1000;
// A file is rewritten when this share of its rows is deleted, and they take a minimum of bytes.
constexpr double kDeletedShareMax = 0.3;
constexpr int64_t kDeletedBytesPerTarget = 64;

struct PartitionFiles {
  std::vector<MergeCandidate> data;
  std::vector<MergeCandidate> deletes;
  std::optional<FileNumber> mostly_deleted;
  std::vector<FileNumber> fully_deleted;
};

struct CompactionPlan {
  std::set<FileNumber> data;               // their remaining rows are copied
  std::vector<FileNumber> merged_deletes;  // likewise
  std::vector<FileNumber> unused_deletes;
};

// The columns of the table that Weir can read.
struct ReadableColumns {
  TableLayout layout{{}, std::nullopt, SchemaChange::kNone};
  std::vector<int64_t> ids;
};

ReadableColumns readable_columns(const TableMetadata& metadata) {
  ReadableColumns readable;
  for (const TableColumn& column : metadata.schemas.back().columns) {
    const std::optional<columnar::Type> type = sql_type(column.type, column.is_list());
    if (!type) continue;
    const bool has_day = column.type == "date" || column.type.starts_with("timestamp");
    if (column.id == metadata.spec.column_id && has_day && !column.is_list())
      readable.layout.partition_column = readable.ids.size();
    readable.layout.schema.fields.push_back({column.name, *type});
    readable.ids.push_back(column.id);
  }
  return readable;
}

std::map<std::optional<int32_t>, PartitionFiles> compaction_candidates(const Table& table, CompactionScope scope) {
  int64_t last_equality_delete = 0;
  for (const auto& [number, live] : table.live_files().files())
    if (live.file.content == FileContent::kEqualityDeletes)
      last_equality_delete = std::max(last_equality_delete, live.file.sequence_number);
  std::map<std::optional<int32_t>, PartitionFiles> partitions;
  for (const auto& [number, live] : table.live_files().files()) {
    const TableFile& file = live.file;
    if (file.spec_id != table.metadata()->spec.id) continue;
    PartitionFiles& partition = partitions[file.day];
    if (file.content == FileContent::kPositionDeletes) partition.deletes.push_back({number, file.bytes});
    if (file.content != FileContent::kData || file.sequence_number < last_equality_delete) continue;
    if (scope == CompactionScope::kOwnFiles && !is_own_file(*table.metadata(), file.path)) continue;
    const double share = static_cast<double>(live.deleted.size()) / static_cast<double>(std::max<int64_t>(file.rows, 1));
    const auto deleted_bytes = static_cast<int64_t>(share * static_cast<double>(file.bytes));
    if (live.deleted.size() == file.rows)
      partition.fully_deleted.push_back(number);
    else
      partition.data.push_back({number, file.bytes - deleted_bytes});
    if (share >= kDeletedShareMax && std::cmp_greater_equal(deleted_bytes * kDeletedBytesPerTarget, table.limits().file_bytes))
      partition.mostly_deleted = number;
  }
  return partitions;
}

std::optional<CompactionPlan> plan_compaction(const Table& table, CompactionScope scope) {
  const auto target_bytes = static_cast<int64_t>(table.limits().file_bytes);
  for (const auto& [day, partition] : compaction_candidates(table, scope)) {
    CompactionPlan plan;
    for (const FileNumber number : files_to_merge(partition.data, target_bytes)) plan.data.insert(number);
    if (plan.data.empty() && partition.mostly_deleted) plan.data.insert(*partition.mostly_deleted);
    const bool rewrites_data = !plan.data.empty();
    plan.data.insert(partition.fully_deleted.begin(), partition.fully_deleted.end());
    std::vector<MergeCandidate> used_deletes;
    for (const MergeCandidate& file : partition.deletes) {
      if (std::ranges::includes(plan.data, table.live_files().files().at(file.number).targets))
        plan.unused_deletes.push_back(file.number);
      else
        used_deletes.push_back(file);
    }
    plan.merged_deletes = files_to_merge(std::move(used_deletes), target_bytes);
    const size_t unused = std::max(plan.data.size(), plan.unused_deletes.size());
    if (rewrites_data || !plan.merged_deletes.empty() || unused >= (partition.data.empty() ? 1 : kFilesPerMergeMin)) return plan;
  }
  return std::nullopt;
}

Task<Result<void>> copy_remaining_rows(Table* table, const LiveFile* live, ParquetProjection projection) {
  if (live->deleted.size() == live->file.rows) co_return Result<void>();
  for (FileCursor cursor{live->file, std::move(projection)};;) {
    WEIR_CO_TRY(const bool has_batch, co_await table->reader().advance(&cursor));
    if (!has_batch) co_return Result<void>();
    std::vector<uint32_t> kept;
    for (uint32_t row = 0; row < cursor.batch.rows; ++row)
      if (!live->deleted.contains(cursor.position + row)) kept.push_back(row);
    columnar::Batch rows = kept.size() == cursor.batch.rows ? cursor.batch : columnar::pick(cursor.batch, kept);
    WEIR_CO_CHECK(co_await table->append(std::move(rows)));
  }
}

Task<Result<void>> run_compaction(Table* table, const CompactionPlan* plan, const ReadableColumns* columns) {
  WEIR_CO_CHECK(table->begin(columns->layout, Operation::kRewrite));
  const ParquetProjection projection{std::make_shared<const columnar::Schema>(columns->layout.schema), columns->ids};
  for (const FileNumber number : plan->data) {
    WEIR_CO_CHECK(co_await copy_remaining_rows(table, &table->live_files().files().at(number), projection));
    table->remove_file(number);
  }
  for (const FileNumber number : plan->merged_deletes) {
    WEIR_CO_CHECK(co_await table->live_files().read_deletes(&table->reader(), number, &table->deleted_rows()));
    table->remove_file(number);
  }
  for (const FileNumber number : plan->unused_deletes) table->remove_file(number);
  WEIR_CO_CHECK(co_await table->commit(Properties(), Properties()));
  co_return co_await table->update_live_files();
}

}  // namespace

std::vector<FileNumber> files_to_merge(std::vector<MergeCandidate> files, int64_t target_bytes) {
  std::erase_if(files, [&](const MergeCandidate& file) { return file.bytes > target_bytes / 2; });
  std::ranges::sort(files, {}, [](const MergeCandidate& file) { return std::pair(file.bytes, file.number); });
  size_t count = 0;
  int64_t bytes = 0;
  for (size_t i = 0; i < files.size(); bytes += files[i++].bytes) {
    if (bytes + files[i].bytes > target_bytes || i == kFilesPerMergeMax) {
      count = i;
      break;
    }
    if (i + 1 >= kFilesPerMergeMin && files[i].bytes <= bytes) count = i + 1;
  }
  std::vector<FileNumber> numbers;
  for (size_t i = 0; i < count; ++i) numbers.push_back(files[i].number);
  return numbers;
}

Task<Result<bool>> compact(Table* table, CompactionScope scope) {
  WEIR_CO_CHECK(co_await table->update_live_files());
  const ReadableColumns columns = readable_columns(*table->metadata());
  const bool reads_all_columns = columns.ids.size() == table->metadata()->schemas.back().columns.size();
  const std::optional<CompactionPlan> plan = plan_compaction(*table, reads_all_columns ? scope : CompactionScope::kOwnFiles);
  if (!plan) co_return false;
  const Result<void> done = co_await run_compaction(table, &*plan, &columns);
  if (done) co_return true;
  co_await table->abort();
  co_return fail(done.error());
}

}  // namespace weir::lake
