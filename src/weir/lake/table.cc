#include "weir/lake/table.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/lake/cleanup.h"

namespace weir::lake {

using runtime::Task;

namespace {

int64_t latest_metadata_version(const std::vector<std::string>& names) {
  int64_t latest = 0;
  for (const std::string& name : names) latest = std::max(latest, metadata_file_version(name).value_or(0));
  return latest;
}

std::string table_uuid_text(const Uuid& id) {
  std::string text = fmt::format("{:016x}{:016x}", id.high, id.low);
  for (const size_t at : {8, 13, 18, 23}) text.insert(at, 1, '-');
  return text;
}

// Whether the file can be left from a failed attempt to create the table, or is irrelevant to readers.
bool is_allowed_before_creation(const std::string& directory, const std::string& name) {
  if (name.starts_with('.')) return true;
  if (directory.empty()) return name == "data" || name == "metadata" || name == "lost+found";
  const std::optional<FileOrigin> origin = file_origin(name);
  return origin ? origin->version == 1 : name.starts_with(metadata_file_name(1));
}

}  // namespace

Table::Table(const runtime::Environment& env, std::unique_ptr<ObjectStore> store, TableLimits limits)
    : env_(env), store_(std::move(store)), limits_(limits) {}

Error Table::changed_error() const {
  return {ErrorCode::kUnavailable, fmt::format("table {} was changed by another writer", location())};
}

Task<Result<std::string>> Table::read_metadata_file(std::string name) { return store_->get("metadata/" + name); }

Task<Result<std::vector<Manifest>>> Table::read_manifests(std::string list_name) {
  WEIR_CO_TRY(const std::string content, co_await read_metadata_file(list_name));
  Result<std::vector<Manifest>> manifests = read_manifest_list(content);
  if (!manifests) co_return fail(manifests.error().within(fmt::format("{}/metadata/{}", location(), list_name)));
  co_return manifests;
}

Task<Result<void>> Table::check_location_is_empty() {
  for (const char* directory : {"", "metadata/", "data/"}) {
    WEIR_CO_TRY(const std::vector<std::string> names, co_await store_->list(directory, ""));
    for (const std::string& name : names) {
      if (is_allowed_before_creation(directory, name)) continue;
      co_return fail(ErrorCode::kUnsupportedFeature,
                     fmt::format("{} contains {}{}, but no table that Weir has written; use an empty location", location(),
                                 directory, name));
    }
  }
  co_return Result<void>();
}

Task<Result<void>> Table::load() {
  WEIR_CO_TRY(const std::vector<std::string> names, co_await store_->list("metadata/", "v"));
  loaded_version_ = latest_metadata_version(names);
  if (loaded_version_ == 0) co_return co_await check_location_is_empty();

  const std::string name = metadata_file_name(loaded_version_);
  WEIR_CO_TRY(const std::string json, co_await read_metadata_file(name));
  Result<TableMetadata> metadata = parse_metadata(json, loaded_version_);
  if (!metadata) co_return fail(metadata.error().within(fmt::format("{}/metadata/{}", location(), name)));
  if (metadata->location != location()) {
    co_return fail(
        ErrorCode::kInvalidConfig,
        fmt::format("the table in {} was written to {} and refers to files there; move it back or use an empty location",
                    location(), metadata->location));
  }
  WEIR_CO_TRY(manifests_, co_await read_manifests(manifest_list_name(metadata->snapshots.back())));
  current_ = std::move(*metadata);
  co_return Result<void>();
}

Task<Result<void>> Table::repair() {
  WEIR_CO_CHECK(co_await store_->prepare());
  is_prepared_ = true;
  co_return co_await publish();
}

Task<Result<void>> Table::repair_version_hint() {
  WEIR_CO_TRY(const std::string hint, co_await read_metadata_file("version-hint.text"));
  if (hint == std::to_string(current_->snapshots.back().version)) co_return Result<void>();
  co_return co_await publish();
}

Result<void> Table::begin(const TableLayout& layout, Properties properties, bool overwrites) {
  WEIR_ASSERT(buffered_.empty() && uncommitted_keys_.empty());
  Snapshot snapshot;
  snapshot.version = 1;
  snapshot.id = std::max<int64_t>(static_cast<int64_t>(env_.random.word() >> 1), 1);
  snapshot.time = env_.clock.wall_ms();
  if (current_) {
    next_ = *current_;
    const Snapshot& parent = current_->snapshots.back();
    snapshot.version = parent.version + 1;
    snapshot.time = std::max(snapshot.time, parent.time + 1);
    snapshot.parent_id = parent.id;
    snapshot.is_overwrite = overwrites;
    if (overwrites) {
      next_.schemas = {{parent.schema_id, {}}};  // so that the next schema has a new ID
      next_.snapshots.clear();
    } else {
      snapshot.total = parent.total;
    }
  } else {
    next_ = {};
    next_.uuid = table_uuid_text(env_.random.uuid());
    next_.location = location();
  }
  WEIR_TRY(std::vector<FileColumn> columns, evolve_schema(next_, layout.schema));
  if (snapshot.is_overwrite) next_.schemas.erase(next_.schemas.begin(), next_.schemas.end() - 1);
  snapshot.schema_id = next_.schemas.back().id;

  const int64_t partition_column_id = layout.partition_column ? columns[*layout.partition_column].id : 0;
  if (!next_.snapshots.empty() && partition_column_id != next_.partition_column_id)
    return fail(SqlState::kInvalidTableDefinition,
                fmt::format("the partitioning of table {} cannot change; keep it, or use another location", location()));
  next_.partition_column_id = partition_column_id;
  next_.properties = std::move(properties);
  next_.snapshots.push_back(snapshot);
  if (next_.snapshots.size() > limits_.snapshots) next_.snapshots.erase(next_.snapshots.begin());
  manifest_.emplace(next_);
  writer_ = std::make_unique<DataFileWriter>(std::move(columns), layout.partition_column);
  return {};
}

Task<Result<void>> Table::append(columnar::Batch batch) {
  if (batch.rows == 0) co_return Result<void>();
  next_.snapshots.back().added.rows += batch.rows;
  next_.snapshots.back().total.rows += batch.rows;
  for (const columnar::ColumnPtr& column : batch.columns)
    buffered_bytes_ +=
        sizeof(columnar::Column) + column->fixed.size() + column->ends.size() * sizeof(uint32_t) + column->heap.size();
  buffered_.push_back(std::move(batch));
  if (buffered_bytes_ < limits_.buffered_bytes) co_return Result<void>();
  const Result<void> written = co_await write_buffered_rows(limits_.file_bytes);
  if (!written) co_return co_await abort(written.error());
  co_return written;
}

Task<Result<void>> Table::put_uncommitted(std::string key, std::string content) {
  if (!is_prepared_) WEIR_CO_CHECK(co_await store_->prepare());
  is_prepared_ = true;
  uncommitted_keys_.push_back(key);
  co_return co_await store_->put(std::move(key), std::move(content));
}

Task<Result<void>> Table::write_buffered_rows(size_t file_bytes) {
  const auto encode = [&] { return writer_->write(std::exchange(buffered_, {}), file_bytes); };
  WEIR_CO_TRY(std::vector<DataFile> files, co_await env_.offload.run(env_.executor, encode));
  buffered_bytes_ = 0;
  Snapshot& snapshot = next_.snapshots.back();
  for (DataFile& file : files) {
    std::string key = "data/" + snapshot_file_name(snapshot, fmt::format("{:05}.parquet", snapshot.added.files));
    manifest_->add_file(fmt::format("{}/{}", next_.location, key), file.day, writer_->columns(), file.parquet);
    for (Totals* totals : {&snapshot.added, &snapshot.total}) {
      ++totals->files;
      totals->bytes += std::ssize(file.parquet.content);
    }
    WEIR_CO_CHECK(co_await put_uncommitted(std::move(key), std::move(file.parquet.content)));
  }
  co_return Result<void>();
}

Task<Result<void>> Table::write_manifests() {
  if (current_) {
    // The next version is also absent if the table was deleted, replaced, or has advanced beyond the retained versions.
    const int64_t version = current_->snapshots.back().version;
    const Result<std::string> json = co_await read_metadata_file(metadata_file_name(version));
    if (!json) co_return fail(json.error().code() == ErrorCode::kNotFound ? changed_error() : json.error());
    if (!json->contains(manifest_list_name(current_->snapshots.back()))) co_return fail(changed_error());
  }
  WEIR_CO_CHECK(co_await write_buffered_rows(0));

  const auto name_of = [](const Manifest& manifest) { return manifest.path.substr(manifest.path.rfind('/') + 1); };
  const Snapshot& snapshot = next_.snapshots.back();
  if (snapshot.is_overwrite) manifests_.clear();
  if (snapshot.added.files > 0) {
    const size_t kept = manifests_.size() - manifests_to_merge(manifests_, manifest_->manifest());
    for (size_t i = kept; i < manifests_.size(); ++i) {
      WEIR_CO_TRY(const std::string content, co_await read_metadata_file(name_of(manifests_[i])));
      const Result<void> merged = manifest_->merge(manifests_[i], content);
      if (!merged) co_return fail(merged.error().within(manifests_[i].path));
    }
    manifests_.resize(kept);
    manifests_.push_back(manifest_->manifest());
    WEIR_CO_CHECK(co_await put_uncommitted("metadata/" + name_of(manifests_.back()), manifest_->content()));
  }
  co_return co_await put_uncommitted("metadata/" + manifest_list_name(snapshot), write_manifest_list(next_, manifests_));
}

Task<Result<void>> Table::commit() {
  WEIR_ASSERT(manifest_.has_value());
  const Result<void> written = co_await write_manifests();
  if (!written) co_return co_await abort(written.error());
  const std::string name = metadata_file_name(next_.snapshots.back().version);
  const Result<void> created = co_await store_->create("metadata/" + name, metadata_json(next_));
  if (!created && created.error().code() == ErrorCode::kNoSpace) {
    // Otherwise the retries would use up any space that becomes free. Unlike after a timeout, no request is still in progress.
    const Result<std::string> found = co_await read_metadata_file(name);
    if (!found && found.error().code() == ErrorCode::kNotFound) co_return co_await abort(created.error());
  }
  // The files stay even after kAlreadyExists: a proxy may have repeated the request, and the existing version may be this one.
  if (!created) co_return fail(created.error().code() == ErrorCode::kAlreadyExists ? changed_error() : created.error());
  uncommitted_keys_.clear();
  manifest_.reset();
  writer_.reset();
  current_ = next_;
  co_return co_await publish();
}

Task<Result<void>> Table::remove_files(std::vector<std::string> keys) {
  for (std::string& key : keys) WEIR_CO_CHECK(co_await store_->remove(std::move(key)));
  co_return Result<void>();
}

Task<Result<void>> Table::abort(Error error) {
  (void)co_await remove_files(std::move(uncommitted_keys_));
  co_return fail(std::move(error));
}

Task<Result<void>> Table::publish() {
  // A writer that was suspended for long may have created a version that had been committed and has expired since.
  const int64_t version = current_->snapshots.back().version;
  WEIR_CO_TRY(std::vector<std::string> names, co_await store_->list("metadata/", ""));
  if (latest_metadata_version(names) != version) co_return fail(changed_error());
  WEIR_CO_CHECK(co_await store_->put("metadata/version-hint.text", std::to_string(version)));
  const Result<void> removed = co_await remove_obsolete_files(std::move(names));
  if (removed) {
    cleanup_warning_.clear();
  } else if (removed.error().code() != ErrorCode::kCancelled) {
    const std::string warning =
        fmt::format("cannot delete obsolete files of table {}: {}", location(), removed.error().message());
    if (std::exchange(cleanup_warning_, warning).empty()) env_.log.warning("{}", warning);
  }
  co_return Result<void>();
}

Task<Result<void>> Table::remove_obsolete_files(std::vector<std::string> metadata_names) {
  const Snapshot& oldest = current_->snapshots.front();
  const int64_t version = current_->snapshots.back().version;
  std::vector<std::string> keys;
  std::vector<std::string> prefixes;
  // Every failed commit is followed by load(), so commits after the next one leave no files behind.
  if (version <= loaded_version_ + 1 || !cleanup_warning_.empty()) prefixes = version_prefixes(oldest.version, version);
  if (oldest.is_overwrite) prefixes.assign(1, "");
  for (const std::string& prefix : prefixes) {
    WEIR_CO_TRY(const std::vector<std::string> names, co_await store_->list("data/", prefix));
    for (const std::string& name : names)
      if (is_obsolete_data_file(*current_, name)) keys.push_back("data/" + name);
  }
  WEIR_CO_TRY(const std::vector<Manifest> oldest_manifests, co_await read_manifests(manifest_list_name(oldest)));
  for (const std::string& name : metadata_names)
    if (is_obsolete_metadata_file(*current_, oldest_manifests, name)) keys.push_back("metadata/" + name);
  co_return co_await remove_files(std::move(keys));
}

}  // namespace weir::lake
