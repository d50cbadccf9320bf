// A Catalog of numbered metadata files in the table's own location, which Weir alone writes.
#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/lake/catalog/catalog.h"
#include "weir/lake/iceberg/cleanup.h"
#include "weir/lake/iceberg/file_names.h"

namespace weir::lake {
namespace {

constexpr char kVersionHintKey[] = "metadata/version-hint.text";

int64_t latest_metadata_version(const std::vector<std::string>& names) {
  int64_t latest = 0;
  for (const std::string& name : names) latest = std::max(latest, metadata_file_version(name).value_or(0));
  return latest;
}

// Whether the file can be left from a failed attempt to create the table, or is irrelevant to readers.
bool is_allowed_before_creation(const std::string& directory, const std::string& name) {
  if (name.starts_with('.')) return true;
  if (directory.empty()) return name == "data" || name == "metadata" || name == "lost+found";
  const std::optional<FileOrigin> origin = file_origin(name);
  return origin ? origin->version == 1 : name.starts_with(metadata_file_name(1));
}

class FileCatalog final : public Catalog {
 public:
  explicit FileCatalog(std::unique_ptr<s3::ObjectStore> store) : store_(std::move(store)) {}

  std::string name() const override { return store_->location(); }
  bool is_shared() const override { return false; }
  s3::ObjectStore& store() override { return *store_; }

  Task<Result<std::optional<TableMetadata>>> load() override {
    WEIR_CO_TRY(const int64_t version, co_await list_metadata());
    if (version == 0) {
      WEIR_CO_CHECK(co_await check_location_is_empty());
      co_return std::optional<TableMetadata>();
    }
    const std::string key = "metadata/" + metadata_file_name(version);
    WEIR_CO_TRY(const std::string json, co_await store_->get(key));
    Result<TableMetadata> metadata = parse_metadata(json, version);
    if (!metadata) co_return fail(metadata.error().within(fmt::format("{}/{}", name(), key)));
    if (metadata->location != name()) {
      co_return fail(
          ErrorCode::kInvalidConfig,
          fmt::format("the table in {} was written to {} and refers to files there; move it back or use an empty location",
                      name(), metadata->location));
    }
    co_return std::optional(std::move(*metadata));
  }

  // The next version is also absent if the table was deleted, replaced, or has advanced beyond the retained versions.
  Task<Result<void>> check_unchanged(const TableMetadata* base) override {
    WEIR_CO_TRY(const int64_t version, co_await list_metadata());
    if (version != base->version) co_return fail(changed_error());
    const Result<std::string> json = co_await store_->get("metadata/" + metadata_file_name(version));
    if (!json) co_return fail(json.error().code() == ErrorCode::kNotFound ? changed_error() : json.error());
    if (!json->contains(base_name(base->snapshots.back().manifest_list))) co_return fail(changed_error());
    co_return Result<void>();
  }

  Task<Result<TableMetadata>> commit(const TableMetadata*, const TableMetadata* next) override {
    const Result<void> created = co_await store_->create("metadata/" + metadata_file_name(next->version), metadata_json(*next));
    if (!created) co_return fail(created.error().code() == ErrorCode::kAlreadyExists ? changed_error() : created.error());
    co_return *next;
  }

  Task<Result<void>> publish(const TableMetadata* current) override {
    // A writer that was suspended for long may have created a version that had been committed and has expired since.
    WEIR_CO_TRY(const int64_t version, co_await list_metadata());
    if (version != current->version) co_return fail(changed_error());
    co_return co_await store_->put(kVersionHintKey, std::to_string(version));
  }

  Task<Result<bool>> is_published(const TableMetadata* current) override {
    WEIR_CO_TRY(const std::string hint, co_await store_->get(kVersionHintKey));
    co_return hint == std::to_string(current->version);
  }

  Task<Result<void>> remove_obsolete_files(const TableMetadata* current, bool follows_failure) override {
    const Snapshot& oldest = current->snapshots.front();
    std::vector<std::string> keys;
    std::vector<std::string> prefixes;
    if (follows_failure) prefixes = version_prefixes(oldest.sequence_number, current->version);
    if (oldest.replaces_all_files()) prefixes.assign(1, "");
    for (const std::string& prefix : prefixes) {
      WEIR_CO_TRY(const std::vector<std::string> files, co_await store_->list("data/", prefix));
      for (const std::string& file : files)
        if (is_obsolete_data_file(*current, file)) keys.push_back("data/" + file);
    }
    WEIR_CO_TRY(const std::string list, co_await store_->get(fmt::format("metadata/{}", base_name(oldest.manifest_list))));
    WEIR_CO_TRY(const std::vector<Manifest> oldest_manifests, read_manifest_list(list));
    for (const std::string& file : metadata_names_)
      if (is_obsolete_metadata_file(*current, oldest_manifests, file)) keys.push_back("metadata/" + file);
    for (std::string& key : keys) WEIR_CO_CHECK(co_await store_->remove(std::move(key)));
    co_return Result<void>();
  }

 private:
  // Returns the latest version, or 0.
  Task<Result<int64_t>> list_metadata() {
    WEIR_CO_TRY(metadata_names_, co_await store_->list("metadata/", ""));
    const int64_t version = latest_metadata_version(metadata_names_);
    // A catalog in which the table is registered names its metadata files differently.
    const auto foreign = std::ranges::find_if(metadata_names_, [](const std::string& file) {
      return !file.starts_with('.') && (file.ends_with(".metadata.json") || file.ends_with(".metadata.json.gz")) &&
             !metadata_file_version(file);
    });
    if (version == 0 || foreign == metadata_names_.end()) co_return version;
    co_return fail(
        ErrorCode::kUnsupportedFeature,
        fmt::format("another program has changed table {} by writing metadata/{}. To keep its change, write through its REST "
                    "catalog with the options catalog and table. To discard it, delete that file and resume the sink",
                    name(), *foreign));
  }

  Task<Result<void>> check_location_is_empty() {
    for (const char* directory : {"", "metadata/", "data/"}) {
      WEIR_CO_TRY(const std::vector<std::string> names, co_await store_->list(directory, ""));
      for (const std::string& file : names) {
        if (is_allowed_before_creation(directory, file)) continue;
        co_return fail(
            ErrorCode::kUnsupportedFeature,
            fmt::format("{} contains {}{}, but no table that Weir has written; use an empty location", name(), directory, file));
      }
    }
    co_return Result<void>();
  }

  std::unique_ptr<s3::ObjectStore> store_;
  std::vector<std::string> metadata_names_;  // as last listed
};

}  // namespace

std::unique_ptr<Catalog> make_file_catalog(std::unique_ptr<s3::ObjectStore> store) {
  return std::make_unique<FileCatalog>(std::move(store));
}

}  // namespace weir::lake
