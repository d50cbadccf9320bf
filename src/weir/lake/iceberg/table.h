// Commits to an Iceberg table.
//
//   load(), then create() or repair(); then any number of times: refresh(), begin(), the changes, commit()
//
// Owner: the caller. After an error it continues with refresh() or with a new object, which shows whether a commit took effect.
//
// Shard: runs on the environment's shard. Files are encoded through Offload.
//
// Invariants:
// - A commit succeeds only if Weir has made no other since begin().
// - It may follow the commits of other programs, unless they changed the schema or the partitioning, or rolled the table back. If
//   it deletes rows or files, those files must still be in the table, and the delete files must be the same.
//
// Errors: those of Catalog and TableReader; kUnavailable if the table has changed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/lake/iceberg/data_files.h"
#include "weir/lake/iceberg/live_files.h"
#include "weir/lake/iceberg/schema_evolution.h"
#include "weir/lake/iceberg/snapshot_writer.h"

namespace weir::lake {

struct TableLayout {
  columnar::Schema schema;
  std::optional<size_t> partition_column;  // the table is partitioned by its day
  SchemaChange change = SchemaChange::kExtend;
};

// A data file is in memory this often while it is completed and stored.
inline constexpr size_t kDataFileCopies = 2;

struct TableLimits {
  size_t buffered_bytes = 2 << 20;  // rows are encoded in steps of this size
  size_t file_bytes = 64 << 20;     // open data files of this total size are written before the commit
  // See expire_snapshots().
  size_t snapshots = 100;
  std::optional<Duration> snapshot_retention = {};
  bool expires_snapshots = true;  // and deletes unused files; false requires a shared table
};

enum class Operation : uint8_t {
  kChange,     // adds and deletes rows
  kOverwrite,  // deletes all rows first; with SchemaChange::kReplace, a table that is not shared loses its history too
  kRewrite,    // replaces files without changing the rows
};

// Whether the current snapshot descends from the last one in which Weir changed rows. The properties describe that one anyway.
enum class LastChange : uint8_t {
  kKept,
  kRolledBack,
  kUnknown,  // the snapshots that would show it have expired
};

class Table {
 public:
  // `stop` cancels long reads.
  Table(const runtime::Environment& env, std::unique_ptr<Catalog> catalog, TableLimits limits = {}, runtime::StopToken stop = {});
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;

  // Reads the current version, and changes nothing.
  runtime::Task<Result<void>> load();
  // The same, if another program or a failed commit may have changed the table.
  runtime::Task<Result<void>> refresh();
  runtime::Task<Result<void>> create(TableLayout layout, Properties properties);
  // Completes what a crash after the last commit may have left undone. The table must exist.
  runtime::Task<Result<void>> repair();
  // The same, if a late request of an earlier writer has set the version hint back.
  runtime::Task<Result<void>> repair_version_hint();

  std::string name() const { return catalog_->name(); }
  const TableLimits& limits() const { return limits_; }
  // Null if the table does not exist.
  const TableMetadata* metadata() const { return current_ ? &*current_ : nullptr; }
  // The rows of the data files, including those that delete files remove.
  int64_t stored_rows() const;
  LastChange last_change() const;
  TableReader& reader() { return reader_; }
  // As of the last update.
  const LiveFiles& live_files() const { return live_; }
  runtime::Task<Result<void>> update_live_files() { return live_.update(&reader_, manifests_); }

  // Starts a commit. Performs no I/O. Errors: those of evolve_schema(); kInvalidTableDefinition if the partitioning differs.
  Result<void> begin(const TableLayout& layout, Operation operation);
  // The columns of the open commit's data files, and the schema that the table will have.
  const std::vector<FileColumn>& columns() const { return open_->rows.columns(); }
  const TableSchema& next_schema() const { return next_.schemas.back(); }
  // The weights are ignored.
  runtime::Task<Result<void>> append(columnar::Batch batch);
  // These refer to live_files(), which must be up to date, and to files of the current partition spec.
  DeletedRows& deleted_rows() { return open_->deleted_rows; }
  void remove_file(FileNumber number) { open_->removed_files.insert(number); }
  // Sets `properties` in the table, and `summary` in the new snapshot.
  runtime::Task<Result<void>> commit(Properties properties, Properties summary);
  // Ends the open commit, if there is one, and deletes its files.
  runtime::Task<void> abort();

  size_t memory_bytes() const;
  // Empty unless the last repair() or commit() could not delete obsolete files. The next commit tries again.
  const std::string& cleanup_warning() const { return cleanup_warning_; }

 private:
  struct OpenCommit {
    Operation operation;
    bool discards_history;
    DataFileWriter rows;
    SnapshotWriter files;
    std::vector<columnar::Batch> buffered = {};
    size_t buffered_bytes = 0;
    DeletedRows deleted_rows = {};
    std::set<FileNumber> removed_files = {};
    std::vector<Manifest> manifests = {};  // of the last attempt
    bool may_take_effect = false;          // so its files must stay

    bool uses_live_files() const { return !deleted_rows.empty() || !removed_files.empty(); }
  };

  runtime::Task<Result<void>> set_current(TableMetadata metadata);
  runtime::Task<Result<void>> prepare_store();
  // Encodes the buffered rows, and stores the open data files if they have reached `file_bytes`.
  runtime::Task<Result<void>> write_buffered_rows(size_t file_bytes);
  runtime::Task<Result<void>> write_delete_files();
  // Adds the snapshot to `next_`, and writes its manifests.
  runtime::Task<Result<void>> write_snapshot(const Properties* properties, Properties summary);
  runtime::Task<Result<void>> commit_with_retries(const Properties* properties, const Properties* summary);
  // Follows a failed attempt. Returns true if it took effect, and false if `next_` is ready for another one.
  runtime::Task<Result<bool>> recover(Error error);
  runtime::Task<Result<void>> publish();
  runtime::Task<Result<void>> remove_obsolete_files();

  runtime::Environment env_;
  std::unique_ptr<Catalog> catalog_;
  TableLimits limits_;
  TableReader reader_;
  bool is_prepared_ = false;
  std::optional<TableMetadata> current_;
  std::vector<Manifest> manifests_;  // of the current snapshot
  LiveFiles live_;
  bool follows_failure_ = true;      // a commit may have failed since the last one that succeeded
  size_t commits_since_search_ = 0;  // for unused files
  bool can_list_ = true;             // otherwise the catalog service removes unused files
  std::string cleanup_warning_;

  TableMetadata next_;
  std::unique_ptr<OpenCommit> open_;
};

}  // namespace weir::lake
