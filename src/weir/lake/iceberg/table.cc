#include "weir/lake/iceberg/table.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/lake/iceberg/cleanup.h"

namespace weir::lake {

namespace {

// In a shared table: the last snapshot in which Weir changed rows, and its last snapshot of any kind.
constexpr char kLastChangeProperty[] = "weir.commit.sequence-number";
constexpr char kLastChangeIdProperty[] = "weir.commit.snapshot-id";
constexpr char kLastSnapshotIdProperty[] = "weir.snapshot-id";
constexpr int kCommitAttemptsMax = 10;
// The search for unused files reads every snapshot, so it waits until one in this many is new.
constexpr size_t kSnapshotsPerSearchShare = 4;
// What the encoder of a column holds besides its compressed pages. A rewrite allows for it, so that it does not split its output.
constexpr size_t kOpenPageBytes = 1 << 20;

std::string table_uuid_text(const Uuid& id) {
  std::string text = fmt::format("{:016x}{:016x}", id.high, id.low);
  for (const size_t at : {8, 13, 18, 23}) text.insert(at, 1, '-');
  return text;
}

}  // namespace

Table::Table(const runtime::Environment& env, std::unique_ptr<Catalog> catalog, TableLimits limits, runtime::StopToken stop)
    : env_(env), catalog_(std::move(catalog)), limits_(limits), reader_(env, *catalog_, std::move(stop)) {}

int64_t Table::stored_rows() const {
  int64_t rows = 0;
  for (const Manifest& manifest : manifests_) rows += manifest.content == Manifest::kData ? manifest.live_rows() : 0;
  return rows;
}

size_t Table::memory_bytes() const {
  return live_.memory_bytes() + (open_ != nullptr ? open_->buffered_bytes + kDataFileCopies * open_->rows.memory_bytes() : 0);
}

LastChange Table::last_change() const {
  const int64_t number = current_ ? number_property(current_->properties, kLastChangeProperty) : 0;
  if (number == 0) return LastChange::kKept;
  const std::string change_id = text_property(current_->properties, kLastChangeIdProperty);
  const std::string last_id = text_property(current_->properties, kLastSnapshotIdProperty);
  const auto has_change = [&](int64_t id) { return std::to_string(id) == change_id || std::to_string(id) == last_id; };
  const std::vector<const Snapshot*> history = current_->ancestry(current_->current_snapshot_id);
  for (const Snapshot* snapshot : history)
    if (snapshot->sequence_number == number || has_change(snapshot->id) || has_change(snapshot->parent_id))
      return LastChange::kKept;
  // Nessie shows only the current snapshot, without its parent, and its rollbacks restore the properties too. A snapshot that
  // rewrites or keeps the sink's files has a parent, even if a catalog omits it.
  if (current_->snapshots.size() == 1 && !history.empty() && history.back()->parent_id == 0 &&
      history.back()->sequence_number > number &&
      (current_->properties.contains("nessie.commit.id") || text_property(history.back()->summary, "operation") == "replace" ||
       std::ranges::any_of(manifests_, has_change, &Manifest::snapshot_id)))
    return LastChange::kKept;
  // No expired snapshot can lie between the change and the oldest ancestor.
  if (history.empty() || history.back()->parent_id == 0 || history.back()->sequence_number <= number + 1)
    return LastChange::kRolledBack;
  return std::ranges::any_of(manifests_, has_change, &Manifest::snapshot_id) ? LastChange::kKept : LastChange::kUnknown;
}

Task<Result<void>> Table::set_current(TableMetadata metadata) {
  if (current_ && current_->uuid != metadata.uuid) co_return fail(catalog_->changed_error());
  const Snapshot* const snapshot = metadata.find_snapshot(metadata.current_snapshot_id);
  if (snapshot == nullptr) {
    manifests_.clear();
  } else if (open_ != nullptr && open_->may_take_effect && snapshot->manifest_list == next_.snapshots.back().manifest_list) {
    manifests_ = open_->manifests;
  } else if (!current_ || current_->current_snapshot_id != snapshot->id) {
    WEIR_CO_TRY(manifests_, co_await reader_.manifests(snapshot));
  }
  current_ = std::move(metadata);
  co_return Result<void>();
}

Task<Result<void>> Table::load() {
  WEIR_CO_TRY(std::optional<TableMetadata> metadata, co_await catalog_->load());
  if (metadata) co_return co_await set_current(std::move(*metadata));
  if (current_) co_return fail(catalog_->changed_error());
  co_return Result<void>();
}

Task<Result<void>> Table::refresh() {
  if (!catalog_->is_shared() && !follows_failure_) co_return Result<void>();
  co_return co_await load();
}

Task<Result<void>> Table::prepare_store() {
  if (!is_prepared_) WEIR_CO_CHECK(co_await catalog_->store().prepare());
  is_prepared_ = true;
  co_return Result<void>();
}

Task<Result<void>> Table::create(TableLayout layout, Properties properties) {
  WEIR_CO_CHECK(begin(layout, Operation::kChange));
  if (!catalog_->is_shared()) co_return co_await commit(std::move(properties), Properties());
  open_.reset();
  next_.properties = std::move(properties);
  WEIR_CO_CHECK(co_await catalog_->create(&next_));
  WEIR_CO_CHECK(co_await load());
  if (!current_) co_return fail(catalog_->changed_error());
  co_return Result<void>();
}

Task<Result<void>> Table::repair() {
  WEIR_CO_CHECK(co_await prepare_store());
  co_return co_await publish();
}

Task<Result<void>> Table::repair_version_hint() {
  WEIR_CO_TRY(const bool is_published, co_await catalog_->is_published(metadata()));
  if (is_published) co_return Result<void>();
  co_return co_await publish();
}

Result<void> Table::begin(const TableLayout& layout, Operation operation) {
  open_.reset();
  next_ = current_.value_or(TableMetadata());
  if (!current_) {
    next_.uuid = table_uuid_text(env_.random.uuid());
    next_.location = name();
  }
  const bool discards_history = current_ && !catalog_->is_shared() && layout.change == SchemaChange::kReplace;
  WEIR_ASSERT(layout.change != SchemaChange::kReplace || operation == Operation::kOverwrite);
  if (discards_history) next_.schemas = {{next_.schemas.back().id, {}}};  // so that the next schema has a new ID
  WEIR_TRY(std::vector<FileColumn> file_columns, evolve_schema(next_, layout.schema, layout.change));
  if (discards_history) {
    next_.schemas.erase(next_.schemas.begin(), next_.schemas.end() - 1);
    next_.snapshots.clear();
    next_.has_removals = false;
  }
  const int64_t partition_column_id = layout.partition_column ? file_columns[*layout.partition_column].id : 0;
  if (current_ && !discards_history && partition_column_id != next_.spec.column_id) {
    const char* const reason = next_.spec.column_id == PartitionSpec::kUnsupported
                                   ? "is not supported; partition it by the day of one column, or not at all"
                                   : "cannot change; make partition_by match it, or use another table";
    return fail(SqlState::kInvalidTableDefinition, fmt::format("the partitioning of table {} {}", name(), reason));
  }
  next_.spec.column_id = partition_column_id;
  const FileOrigin origin{next_.version + 1, std::max<int64_t>(static_cast<int64_t>(env_.random.word() >> 1), 1)};
  open_.reset(new OpenCommit{
      operation, discards_history, {std::move(file_columns), layout.partition_column}, {*catalog_, reader_, next_, origin}});
  return {};
}

Task<Result<void>> Table::append(columnar::Batch batch) {
  if (batch.rows == 0) co_return Result<void>();
  for (const columnar::ColumnPtr& column : batch.columns)
    open_->buffered_bytes +=
        sizeof(columnar::Column) + column->fixed.size() + column->ends.size() * sizeof(uint32_t) + column->heap.size();
  open_->buffered.push_back(std::move(batch));
  if (open_->buffered_bytes < limits_.buffered_bytes) co_return Result<void>();
  const size_t allowance = open_->operation == Operation::kRewrite ? columns().size() * kOpenPageBytes : 0;
  const Result<void> written = co_await write_buffered_rows(limits_.file_bytes + allowance);
  if (!written) co_await abort();
  co_return written;
}

Task<Result<void>> Table::write_buffered_rows(size_t file_bytes) {
  WEIR_CO_CHECK(co_await prepare_store());
  const auto encode = [&] { return open_->rows.write(std::exchange(open_->buffered, {}), file_bytes); };
  WEIR_CO_TRY(std::vector<DataFile> files, co_await env_.offload.run(env_.executor, encode));
  open_->buffered_bytes = 0;
  for (DataFile& file : files)
    WEIR_CO_CHECK(co_await open_->files.add_file(FileContent::kData, file.day, columns(), std::move(file.parquet)));
  co_return Result<void>();
}

Task<Result<void>> Table::write_delete_files() {
  std::map<std::optional<int32_t>, std::map<std::string, const RowSet*>> by_day;
  for (const auto& [number, rows] : open_->deleted_rows) {
    const TableFile& file = live_.files().at(number).file;
    WEIR_ASSERT(file.spec_id == next_.spec.id, file.path);
    if (!open_->removed_files.contains(number)) by_day[file.day][file.path] = &rows;
  }
  for (const auto& partition : by_day) {
    const auto encode = [&] { return write_position_deletes(partition.second); };
    WEIR_CO_TRY(ParquetFile file, co_await env_.offload.run(env_.executor, encode));
    WEIR_CO_CHECK(co_await open_->files.add_file(FileContent::kPositionDeletes, partition.first, position_delete_columns(),
                                                 std::move(file)));
  }
  co_return Result<void>();
}

Task<Result<void>> Table::write_snapshot(const Properties* properties, Properties summary) {
  Removal removal{open_->operation == Operation::kOverwrite};
  for (const FileNumber number : open_->removed_files) {
    removal.paths.insert(live_.files().at(number).file.path);
    removal.manifests.insert(live_.files().at(number).manifest);
  }
  const bool is_rewrite = open_->operation == Operation::kRewrite;
  const bool removes = removal.is_everything || open_->uses_live_files();
  summary["operation"] = is_rewrite ? "replace" : removes ? "overwrite" : "append";
  next_.has_removals |= removes && !open_->discards_history;
  ++next_.version;
  next_.last_updated = std::max(env_.clock.wall_ms(), next_.last_updated + 1);
  next_.snapshots.push_back({.sequence_number = ++next_.last_sequence_number,
                             .id = open_->files.snapshot_id(),
                             .parent_id = next_.current_snapshot_id,
                             .time = next_.last_updated,
                             .schema_id = next_.schemas.back().id,
                             .summary = std::move(summary)});
  next_.current_snapshot_id = open_->files.snapshot_id();
  for (const auto& [property, value] : *properties) next_.properties[property] = value;
  if (next_.is_shared) next_.properties[kLastSnapshotIdProperty] = std::to_string(next_.current_snapshot_id);
  if (next_.is_shared && !is_rewrite) {
    next_.properties[kLastChangeProperty] = std::to_string(next_.last_sequence_number);
    next_.properties[kLastChangeIdProperty] = std::to_string(next_.current_snapshot_id);
  }

  const auto earlier = std::span(manifests_).first(open_->discards_history ? 0 : manifests_.size());
  WEIR_CO_TRY(open_->manifests, co_await open_->files.write_manifests(&next_.snapshots.back(), earlier, &removal));
  if (limits_.expires_snapshots) expire_snapshots(next_, limits_.snapshot_retention, limits_.snapshots);
  co_return Result<void>();
}

Task<Result<bool>> Table::recover(Error error) {
  if (!catalog_->is_shared()) {
    // The files stay even after a conflict: a proxy may have repeated the request, and the existing version may be this one. On a
    // full disk no request is in progress, and the retries would use up any space that becomes free.
    if (error.code() == ErrorCode::kNoSpace) {
      const Result<void> loaded = co_await load();
      open_->may_take_effect = !loaded || (current_ && current_->version >= next_.version);
    }
    co_return fail(std::move(error));
  }
  const TableMetadata base = *current_;
  const Result<void> loaded = co_await load();
  if (!loaded) co_return fail(std::move(error));
  if (current_->find_snapshot(open_->files.snapshot_id()) != nullptr) co_return true;

  if (current_->version != base.version || current_->schemas.back().id != base.schemas.back().id ||
      current_->schemas.size() != base.schemas.size() || current_->spec.id != base.spec.id)
    co_return fail(catalog_->changed_error());
  // Unless one of these has changed, there was no conflict, and the request may still take effect.
  if (current_->current_snapshot_id == base.current_snapshot_id && current_->last_sequence_number == base.last_sequence_number &&
      current_->refs == base.refs) {
    // A refusal is final. Each retry would otherwise leave a copy of the rows.
    open_->may_take_effect = error.code() != ErrorCode::kPermissionDenied;
    co_return fail(std::move(error));
  }
  // A rollback may have restored rows that this commit would have deleted.
  const std::vector<const Snapshot*> history = current_->ancestry(current_->current_snapshot_id);
  if (base.current_snapshot_id != 0 && std::ranges::find(history, base.current_snapshot_id, &Snapshot::id) == history.end())
    co_return fail(catalog_->changed_error());
  if (open_->uses_live_files()) {
    const uint64_t delete_changes = live_.delete_changes();
    WEIR_CO_CHECK(co_await update_live_files());
    const auto is_live = [this](FileNumber number) { return live_.files().contains(number); };
    if (live_.delete_changes() != delete_changes || !std::ranges::all_of(open_->removed_files, is_live) ||
        !std::ranges::all_of(open_->deleted_rows, is_live, &DeletedRows::value_type::first))
      co_return fail(catalog_->changed_error());
  }
  TableMetadata attempted = std::exchange(next_, *current_);
  next_.schemas = std::move(attempted.schemas);
  next_.last_column_id = attempted.last_column_id;
  co_return false;
}

Task<Result<void>> Table::commit_with_retries(const Properties* properties, const Properties* summary) {
  if (current_) WEIR_CO_CHECK(co_await catalog_->check_unchanged(metadata()));
  WEIR_CO_CHECK(co_await write_buffered_rows(0));
  WEIR_CO_CHECK(co_await write_delete_files());
  for (int attempt = 0; attempt < kCommitAttemptsMax; ++attempt) {
    WEIR_CO_CHECK(co_await write_snapshot(properties, *summary));
    open_->may_take_effect = true;
    Result<TableMetadata> committed = co_await catalog_->commit(metadata(), &next_);
    if (committed) co_return co_await set_current(std::move(*committed));
    WEIR_CO_TRY(const bool took_effect, co_await recover(committed.error()));
    if (took_effect) co_return Result<void>();
  }
  co_return fail(catalog_->changed_error());
}

Task<Result<void>> Table::commit(Properties properties, Properties summary) {
  WEIR_ASSERT(open_ != nullptr);
  const Result<void> committed = co_await commit_with_retries(&properties, &summary);
  if (!committed) {
    co_await abort();
    co_return committed;
  }
  if (current_->current_snapshot_id == open_->files.snapshot_id()) live_.on_rewritten(open_->removed_files);
  open_.reset();
  ++commits_since_search_;
  const Result<void> published = co_await publish();
  follows_failure_ = !published;
  co_return published;
}

Task<void> Table::abort() {
  if (open_ == nullptr) co_return;
  if (!open_->may_take_effect) co_await open_->files.discard();
  open_.reset();
  follows_failure_ = true;
}

Task<Result<void>> Table::publish() {
  WEIR_CO_CHECK(co_await catalog_->publish(metadata()));
  const Result<void> removed = co_await remove_obsolete_files();
  if (removed) {
    cleanup_warning_.clear();
  } else if (removed.error().code() != ErrorCode::kCancelled) {
    const std::string warning = fmt::format("cannot delete obsolete files of table {}: {}", name(), removed.error().message());
    if (std::exchange(cleanup_warning_, warning).empty()) env_.log.warning("{}", warning);
  }
  co_return Result<void>();
}

Task<Result<void>> Table::remove_obsolete_files() {
  const bool follows_failure = follows_failure_ || !cleanup_warning_.empty();
  WEIR_CO_CHECK(co_await catalog_->remove_obsolete_files(metadata(), follows_failure));
  const bool needs_search =
      (current_->is_shared || current_->has_removals) && limits_.expires_snapshots && allows_garbage_collection(*current_);
  const bool is_due = commits_since_search_ > (follows_failure ? 0 : current_->snapshots.size() / kSnapshotsPerSearchShare);
  if (!needs_search || !is_due || !can_list_) co_return Result<void>();
  Result<std::vector<std::string>> keys = co_await reader_.find_unused_files(metadata());
  can_list_ = keys || keys.error().code() != ErrorCode::kUnsupportedFeature || !catalog_->is_shared();
  if (!can_list_) co_return Result<void>();
  WEIR_CO_CHECK(keys);
  for (std::string& key : *keys) WEIR_CO_CHECK(co_await catalog_->store().remove(std::move(key)));
  commits_since_search_ = 0;
  co_return Result<void>();
}

}  // namespace weir::lake
