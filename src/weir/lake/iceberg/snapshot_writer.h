// Writes the files of one commit: data files and delete files once, and manifests for each attempt.
//
// Owner: Table.
//
// Errors: those of the store and of TableReader.
#pragma once

#include <array>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/lake/iceberg/file_names.h"
#include "weir/lake/iceberg/table_reader.h"

namespace weir::lake {

// The files that a commit removes.
struct Removal {
  bool is_everything = false;
  std::set<std::string> paths = {};
  std::set<std::string> manifests = {};  // that have `paths`
};

class SnapshotWriter {
 public:
  // All references outlive the writer. `next` is the metadata that will be committed.
  SnapshotWriter(Catalog& catalog, TableReader& reader, const TableMetadata& next, FileOrigin origin)
      : catalog_(catalog), reader_(reader), next_(next), origin_(origin) {}

  int64_t snapshot_id() const { return origin_.snapshot_id; }
  runtime::Task<Result<void>> add_file(FileContent content, std::optional<int32_t> day, std::span<const FileColumn> columns,
                                       ParquetFile file);
  // Writes the manifests of `snapshot`, which is the last of `next`, and sets its manifest list and the counts of its summary.
  // `earlier` are the manifests of its parent.
  runtime::Task<Result<std::vector<Manifest>>> write_manifests(Snapshot* snapshot, std::span<const Manifest> earlier,
                                                               const Removal* removal);
  // Deletes all files that were written, as far as possible. The commit must certainly not take effect.
  runtime::Task<void> discard();

 private:
  struct Counts {
    int64_t files = 0;
    int64_t rows = 0;
    int64_t bytes = 0;
  };
  // The state of one call of write_manifests(). The arrays are by FileContent.
  struct Attempt {
    const Removal& removal;
    std::vector<Manifest> written = {};
    std::optional<ManifestBuilder> builder = {};
    std::array<Counts, 3> added = {};
    std::array<Counts, 3> removed = {};
  };

  // Returns the path.
  runtime::Task<Result<std::string>> put(FileKind kind, std::string content);
  // Replaces `manifests`, which all have this content, with those of the new snapshot.
  runtime::Task<Result<void>> update_manifests(Attempt* attempt, int64_t content, std::vector<Manifest>* manifests);
  runtime::Task<Result<void>> copy_entries(Attempt* attempt, const Manifest* manifest);
  runtime::Task<Result<void>> finish_manifest(Attempt* attempt);
  void summarize(const Attempt& attempt, std::span<const Manifest> manifests, Snapshot& snapshot) const;

  Catalog& catalog_;
  TableReader& reader_;
  const TableMetadata& next_;
  FileOrigin origin_;
  std::array<int64_t, 4> file_counts_ = {};  // by FileKind
  std::vector<std::string> keys_;
  std::vector<ManifestEntry> added_;
};

}  // namespace weir::lake
