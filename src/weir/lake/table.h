// Appends to an Iceberg table. A commit creates the next metadata file, vN.metadata.json, unless it exists.
//
//   load(), then repair() or nothing; then any number of times: begin(), append() for each batch, commit()
//
// Owner: the caller, which discards the object after any error. load() on a new one shows whether a commit took effect.
//
// Shard: runs on the environment's shard. Data files are encoded through Offload.
//
// Invariants: a commit succeeds only if the table is still at the version that this object read or wrote last.
//
// Errors: those of the store; kUnavailable if the table has changed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/lake/data_files.h"
#include "weir/lake/manifest.h"
#include "weir/lake/object_store.h"
#include "weir/runtime/environment.h"

namespace weir::lake {

struct TableLayout {
  columnar::Schema schema;
  std::optional<size_t> partition_column;  // the table is partitioned by its day
};

// A data file is in memory this often while it is completed and stored.
inline constexpr size_t kDataFileCopies = 2;

struct TableLimits {
  size_t buffered_bytes = 2 << 20;  // rows are encoded in steps of this size
  size_t file_bytes = 64 << 20;     // open data files of this total size are written before the commit
  size_t snapshots = 100;
};

class Table {
 public:
  Table(const runtime::Environment& env, std::unique_ptr<ObjectStore> store, TableLimits limits = {});

  // Reads the current version, and changes nothing. Errors: kUnsupportedFeature if the location has files but no table that Weir
  // wrote; kInvalidConfig if the table was moved; kMalformedFile.
  runtime::Task<Result<void>> load();
  // Null if the table does not exist.
  const TableMetadata* metadata() const { return current_ ? &*current_ : nullptr; }
  std::string location() const { return store_->location(); }
  // Completes what a crash after the last commit may have left undone. The table must exist.
  runtime::Task<Result<void>> repair();
  // Writes the version hint again if a late request of an earlier writer has set it back. The table must exist. The object
  // remains usable after an error.
  runtime::Task<Result<void>> repair_version_hint();

  // Starts a commit, which creates or extends the table and sets its properties. `overwrites` discards its rows, columns and
  // snapshots. Performs no I/O. Errors: those of evolve_schema(); kInvalidTableDefinition if the partitioning differs.
  Result<void> begin(const TableLayout& layout, Properties properties, bool overwrites);
  // The weights are ignored.
  runtime::Task<Result<void>> append(columnar::Batch batch);
  // The rows of the table, including those of the open commit.
  int64_t rows() const { return next_.snapshots.back().total.rows; }
  runtime::Task<Result<void>> commit();

  // The memory that the rows of the open commit need until they are stored.
  size_t memory_bytes() const { return buffered_bytes_ + (writer_ != nullptr ? kDataFileCopies * writer_->memory_bytes() : 0); }
  // Empty unless the last repair() or commit() could not delete obsolete files. The next commit tries again.
  const std::string& cleanup_warning() const { return cleanup_warning_; }

 private:
  runtime::Task<Result<std::string>> read_metadata_file(std::string name);
  runtime::Task<Result<std::vector<Manifest>>> read_manifests(std::string list_name);
  runtime::Task<Result<void>> check_location_is_empty();
  runtime::Task<Result<void>> put_uncommitted(std::string key, std::string content);
  // Encodes the buffered rows, and stores the open data files if they have reached `file_bytes`.
  runtime::Task<Result<void>> write_buffered_rows(size_t file_bytes);
  // Writes the manifest and the manifest list, and updates manifests_.
  runtime::Task<Result<void>> write_manifests();
  runtime::Task<Result<void>> remove_files(std::vector<std::string> keys);
  // Removes the files of a commit that certainly has not taken effect, as far as possible, and returns `error`.
  runtime::Task<Result<void>> abort(Error error);
  // Updates the version hint and deletes obsolete files. Errors: kUnavailable if a later version exists.
  runtime::Task<Result<void>> publish();
  runtime::Task<Result<void>> remove_obsolete_files(std::vector<std::string> metadata_names);
  Error changed_error() const;

  runtime::Environment env_;
  std::unique_ptr<ObjectStore> store_;
  TableLimits limits_;
  bool is_prepared_ = false;
  std::optional<TableMetadata> current_;
  int64_t loaded_version_ = 0;
  std::vector<Manifest> manifests_;  // of the current snapshot, oldest first
  std::string cleanup_warning_;

  // The open commit.
  TableMetadata next_;
  std::unique_ptr<DataFileWriter> writer_;
  std::optional<ManifestBuilder> manifest_;
  std::vector<columnar::Batch> buffered_;
  size_t buffered_bytes_ = 0;
  std::vector<std::string> uncommitted_keys_;
};

}  // namespace weir::lake
