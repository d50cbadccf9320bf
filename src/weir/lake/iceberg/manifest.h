// Iceberg's manifests and manifest lists (format version 2). Pure.
//
// Format: Weir writes uncompressed Avro files with one record per block, and explicit snapshot IDs and sequence numbers. Version
// 0.3.0 reads only that form, and copies entries without decoding them, so the Avro schema of data manifests must not change.
// The files of other programs are read too. Their entries lose split offsets and sort order IDs when they are written again.
//
// Errors: kMalformedFile, kUnsupportedFeature.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/lake/iceberg/table_metadata.h"
#include "weir/lake/parquet/parquet_file.h"

namespace weir::lake {

// With Iceberg's numbers.
enum class FileContent : uint8_t { kData = 0, kPositionDeletes = 1, kEqualityDeletes = 2 };
enum class EntryStatus : uint8_t { kExisting = 0, kAdded = 1, kDeleted = 2 };

// A data file or a delete file.
struct TableFile {
  FileContent content = FileContent::kData;
  std::string path;
  std::string format = "PARQUET";
  int64_t spec_id = 0;
  std::optional<int32_t> day;  // the partition value, if the spec is by day
  int64_t rows = 0;
  int64_t bytes = 0;
  int64_t sequence_number = 0;
};

struct ManifestEntry {
  int64_t snapshot_id = 0;
  int64_t file_sequence_number = 0;
  TableFile file;
  std::string metrics;  // the remaining fields, encoded
};

// The values of one partition field in a manifest.
struct PartitionSummary {
  bool has_null = false;
  std::optional<bool> has_nan = {};
  std::optional<std::string> lower = {};
  std::optional<std::string> upper = {};
};

// An entry of a manifest list.
struct Manifest {
  static constexpr int64_t kData = 0;
  static constexpr int64_t kDeletes = 1;

  std::string path;
  int64_t bytes = 0;
  int64_t spec_id = 0;
  int64_t content = kData;
  int64_t sequence_number = 0;      // of the snapshot that wrote it
  int64_t min_sequence_number = 0;  // of its files
  int64_t snapshot_id = 0;
  int64_t added_files = 0;
  int64_t existing_files = 0;
  int64_t deleted_files = 0;
  int64_t added_rows = 0;
  int64_t existing_rows = 0;
  int64_t deleted_rows = 0;
  std::optional<std::vector<PartitionSummary>> partitions;

  int64_t live_files() const { return added_files + existing_files; }
  int64_t live_rows() const { return added_rows + existing_rows; }
};

// The entry of a new file, without its path.
ManifestEntry new_entry(FileContent content, std::optional<int32_t> day, std::span<const FileColumn> columns,
                        const ParquetFile& file);

// Builds a manifest of the last snapshot of `metadata`, for files of its partition spec.
class ManifestBuilder {
 public:
  ManifestBuilder(const TableMetadata& metadata, int64_t content);

  // Adds the file of `entry` with a new status.
  void add(const ManifestEntry& entry, EntryStatus status);

  // The entry for the manifest list, without a path; and the file.
  Manifest manifest() const;
  const std::string& content() const { return content_; }

 private:
  bool is_partitioned_;
  bool has_null_day_ = false;
  std::optional<int32_t> first_day_;
  std::optional<int32_t> last_day_;
  Manifest manifest_;
  std::string content_;
};

// The entries of the files that are not deleted, with the numbers that they inherit.
Result<std::vector<ManifestEntry>> read_manifest(const Manifest& manifest, std::string_view content);

std::string write_manifest_list(const Snapshot& snapshot, std::span<const Manifest> manifests);
Result<std::vector<Manifest>> read_manifest_list(std::string_view content);

inline constexpr size_t kManifestsPerMerge = 16;
inline constexpr int64_t kMergedManifestBytesMax = 8 << 20;

// How many manifests at the end of `earlier` should be merged into the new manifest `added`. Manifests are merged when
// kManifestsPerMerge of them have a similar number of files, so an entry is rewritten a logarithmic number of times.
size_t manifests_to_merge(std::span<const Manifest> earlier, const Manifest& added);

}  // namespace weir::lake
