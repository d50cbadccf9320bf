// Finds the rows of a lake table by key. It is built from the key columns of the data files, whoever wrote them, and is not
// stored.
//
// Owner: the lake sink, which discards it after an error.
//
// Shard: runs on the environment's shard. The entries are read and changed through Offload.
//
// Format: a spillable table from the key to its locations. A key has several only if another program has added rows. Locations in
// files that are gone are dropped when their key is next used.
//
// Errors: those of lake::Table and streams::Spiller.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "weir/lake/iceberg/table.h"
#include "weir/streams/state/spill.h"

namespace weir::connect {

class KeyIndex {
 public:
  // `table` outlives the index. Entries beyond `memory_max` are spilled.
  KeyIndex(const runtime::Environment& env, lake::Table& table, columnar::SchemaPtr schema, std::vector<size_t> key,
           size_t memory_max, streams::SpillOptions spill);

  // Both need an open commit of the table. The first adds the files that are new.
  runtime::Task<Result<void>> update();
  // Deletes the table's rows that have the keys of `rows`.
  runtime::Task<Result<void>> delete_rows(const columnar::Batch* rows);

  size_t memory_bytes() const { return entries_.bytes(); }

 private:
  struct Location {
    lake::FileNumber file = 0;
    int64_t position = 0;
  };

  lake::ParquetProjection key_projection() const;
  // Sets `locations_` to the rows of `key_bytes_` that the table still has. Returns whether the key has an entry.
  bool find_locations();
  Result<void> add_keys(lake::FileNumber number, const lake::FileCursor& cursor);
  Result<void> remove_keys(const columnar::Batch& rows);
  // Runs `change`, and then spills if necessary.
  Result<void> edit(FunctionRef<Result<void>()> change);

  runtime::Environment env_;
  lake::Table& table_;
  columnar::SchemaPtr schema_;
  std::vector<size_t> key_;
  size_t memory_max_;
  streams::Table entries_{"lake keys", streams::Table::Order::kHashed};
  streams::Spiller spiller_;
  lake::FileNumber next_file_ = 0;  // all earlier ones are indexed

  std::string key_bytes_;
  std::string buffer_;
  std::vector<Location> locations_;
};

}  // namespace weir::connect
