// Iceberg's manifests and manifest lists (format version 2). Pure.
//
// Format: uncompressed Avro container files with one record per block, so that manifests are merged without decoding their
// entries. Entries have explicit snapshot IDs and sequence numbers for the same reason. Only files in this form can be read.
//
// Errors: kMalformedFile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/lake/table_metadata.h"

namespace weir::lake {

// An entry of a manifest list.
struct Manifest {
  std::string path;
  int64_t bytes = 0;
  int64_t version = 0;      // of the snapshot that wrote it
  int64_t min_version = 0;  // of its files
  int64_t snapshot_id = 0;
  int64_t added_files = 0;
  int64_t existing_files = 0;
  int64_t added_rows = 0;
  int64_t existing_rows = 0;
  // In a partitioned table: the partition values of its files.
  bool has_null_day = false;
  std::optional<int32_t> first_day;
  std::optional<int32_t> last_day;
};

// Builds the manifest of the last snapshot of `metadata`.
class ManifestBuilder {
 public:
  explicit ManifestBuilder(const TableMetadata& metadata);

  // `day` is the partition value, if the table is partitioned.
  void add_file(std::string_view path, std::optional<int32_t> day, std::span<const FileColumn> columns, const ParquetFile& file);
  // Adds all files of an earlier manifest, whose file has `content`.
  Result<void> merge(const Manifest& earlier, std::string_view content);

  // The entry for the manifest list, and the file.
  const Manifest& manifest() const { return manifest_; }
  const std::string& content() const { return content_; }

 private:
  void add_entry(std::string_view entry);
  void include_day(std::optional<int32_t> day);

  bool is_partitioned_;
  Manifest manifest_;
  std::string content_;
};

// The manifest list of the last snapshot of `metadata`.
std::string write_manifest_list(const TableMetadata& metadata, std::span<const Manifest> manifests);
Result<std::vector<Manifest>> read_manifest_list(std::string_view content);

inline constexpr size_t kManifestsPerMerge = 16;
inline constexpr int64_t kMergedManifestBytesMax = 8 << 20;

// How many manifests at the end of `earlier` should be merged into the new manifest `added`. Manifests are merged when
// kManifestsPerMerge of them have a similar number of files, so an entry is rewritten a logarithmic number of times.
size_t manifests_to_merge(std::span<const Manifest> earlier, const Manifest& added);

}  // namespace weir::lake
