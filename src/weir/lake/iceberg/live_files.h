// The data and delete files of a table's current snapshot, and the rows that position deletes have removed. An update reads only
// the manifests and delete files that are new.
//
// Owner: Table.
//
// Invariants: file numbers increase and are not reused. The deleted rows of a number only grow: if another program removes a
// delete file, its data files get new numbers.
//
// Errors: those of TableReader. The next update continues the work.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>

#include "weir/lake/iceberg/position_deletes.h"
#include "weir/lake/iceberg/table_reader.h"

namespace weir::lake {

using FileNumber = uint64_t;
using DeletedRows = std::map<FileNumber, RowSet>;

struct LiveFile {
  TableFile file;
  std::string manifest;  // its path
  RowSet deleted = {};   // of a data file
  // Of a position delete file: the live data files that it applies to.
  std::set<FileNumber> targets = {};
  bool is_read = false;
};

class LiveFiles {
 public:
  runtime::Task<Result<void>> update(TableReader* reader, std::span<const Manifest> manifests);
  // Announces that a commit has removed these files without restoring any row, so that their data files keep their numbers.
  void on_rewritten(const std::set<FileNumber>& numbers);

  const std::map<FileNumber, LiveFile>& files() const { return files_; }
  // Increases whenever a delete file is added or removed.
  uint64_t delete_changes() const { return delete_changes_; }
  size_t memory_bytes() const { return memory_bytes_; }

  // Adds the rows of live data files that a position delete file names.
  runtime::Task<Result<void>> read_deletes(TableReader* reader, FileNumber number, DeletedRows* rows) const;

 private:
  void apply(std::vector<LiveFile> listed, std::set<std::string> manifests);
  void add(LiveFile live);

  std::set<std::string> manifests_;
  std::map<FileNumber, LiveFile> files_;
  std::map<std::string, FileNumber, std::less<>> numbers_;  // by path
  FileNumber next_number_ = 0;
  uint64_t delete_changes_ = 0;
  size_t memory_bytes_ = 0;
};

}  // namespace weir::lake
