#include "weir/lake/iceberg/table_reader.h"

#include <map>
#include <set>

#include <fmt/core.h>

#include "weir/lake/iceberg/file_names.h"

namespace weir::lake {

namespace {

Error table_read_error(const Error& error, const std::string& path) {
  return error.code() == ErrorCode::kNotFound
             ? Error(ErrorCode::kUnavailable, fmt::format("file {} of the table is missing", path))
             : error;
}

}  // namespace

Task<Result<std::string>> TableReader::read(std::string path) {
  if (stop_.stop_requested()) co_return fail(ErrorCode::kCancelled);
  WEIR_CO_TRY(std::string key, key_below(catalog_.store().location(), path));
  Result<std::string> content = co_await catalog_.store().get(std::move(key));
  if (!content) co_return fail(table_read_error(content.error(), path));
  co_return content;
}

Task<Result<std::vector<Manifest>>> TableReader::manifests(const Snapshot* snapshot) {
  WEIR_CO_TRY(const std::string content, co_await read(snapshot->manifest_list));
  Result<std::vector<Manifest>> found = co_await env_.offload.run(env_.executor, [&] { return read_manifest_list(content); });
  if (!found) co_return fail(found.error().within(snapshot->manifest_list));
  co_return found;
}

Task<Result<std::vector<ManifestEntry>>> TableReader::entries(const Manifest* manifest) {
  WEIR_CO_TRY(const std::string content, co_await read(manifest->path));
  Result<std::vector<ManifestEntry>> found =
      co_await env_.offload.run(env_.executor, [&] { return read_manifest(*manifest, content); });
  if (!found) co_return fail(found.error().within(manifest->path));
  co_return found;
}

Task<Result<std::optional<columnar::Batch>>> TableReader::read_batch(ParquetReader* reader, std::string path) {
  s3::ObjectStore& store = catalog_.store();
  WEIR_CO_TRY(const std::string key, key_below(store.location(), path));
  std::optional<std::string> bytes;
  const auto decode = [&]() -> Result<ParquetReader::Step> {
    if (bytes) WEIR_CHECK(reader->supply(std::move(*bytes)));
    return reader->next();
  };
  for (;;) {
    Result<ParquetReader::Step> step = co_await env_.offload.run(env_.executor, decode);
    if (!step) co_return fail(step.error().within("cannot read " + store.location() + '/' + key));
    if (!step->wanted) co_return std::move(step->batch);
    WEIR_CO_TRY(bytes, co_await store.get_range(key, step->wanted->offset, step->wanted->bytes));
  }
}

Task<Result<bool>> TableReader::advance(FileCursor* cursor) {
  const TableFile& file = cursor->file;
  if (stop_.stop_requested()) co_return fail(ErrorCode::kCancelled);
  if (file.format != "PARQUET")
    co_return fail(ErrorCode::kUnsupportedFeature,
                   fmt::format("file {} has the format {}; rewrite it as Parquet", file.path, file.format));
  if (cursor->reader == nullptr) cursor->reader = std::make_unique<ParquetReader>(file.bytes, cursor->projection);
  cursor->position += cursor->batch.rows;
  Result<std::optional<columnar::Batch>> batch = co_await read_batch(cursor->reader.get(), file.path);
  if (!batch) co_return fail(table_read_error(batch.error(), file.path));
  const bool has_batch = batch->has_value();
  cursor->batch = std::move(*batch).value_or(columnar::Batch());
  if (has_batch ? cursor->position + cursor->batch.rows > file.rows : cursor->position != file.rows)
    co_return fail(ErrorCode::kMalformedFile,
                   fmt::format("file {} does not have the {} rows that its manifest states", file.path, file.rows));
  co_return has_batch;
}

Task<Result<std::vector<std::string>>> TableReader::find_unused_files(const TableMetadata* metadata) {
  const std::string prefix = file_name_prefix(*metadata);
  std::map<std::string, const char*> unused;  // the directory of each name
  for (const char* directory : {"data/", "metadata/"}) {
    WEIR_CO_TRY(std::vector<std::string> names, co_await catalog_.store().list(directory, prefix));
    for (std::string& name : names) {
      const std::optional<FileOrigin> origin = name.starts_with(prefix) ? file_origin(name.substr(prefix.size())) : std::nullopt;
      if (origin && origin->version <= metadata->version) unused.emplace(std::move(name), directory);
    }
  }
  const auto keep = [&](const std::string& path) { unused.erase(std::string(base_name(path))); };
  std::set<std::string> visited;
  for (const Snapshot& snapshot : metadata->snapshots) {
    keep(snapshot.manifest_list);
    WEIR_CO_TRY(const std::vector<Manifest> listed, co_await manifests(&snapshot));
    for (const Manifest& manifest : listed) {
      if (!visited.insert(manifest.path).second) continue;
      keep(manifest.path);
      WEIR_CO_TRY(const std::vector<ManifestEntry> files, co_await entries(&manifest));
      for (const ManifestEntry& entry : files) keep(entry.file.path);
    }
  }
  std::vector<std::string> keys;
  for (const auto& [name, directory] : unused) keys.push_back(directory + name);
  co_return keys;
}

}  // namespace weir::lake
