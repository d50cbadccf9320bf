// Encodes the rows of COPY FROM (copy_input.h), and writes them in one Kafka transaction.
//
// Shard: called by TableWriter, on the engine's shard.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/engine/copy_input.h"
#include "weir/engine/query_control.h"
#include "weir/engine/table/keyed_write.h"
#include "weir/engine/warnings.h"
#include "weir/streams/source/topic_progress.h"

namespace weir::engine {

// Encodes one piece of the input. `table` and `definition` describe the target as it is now.
// Errors: a row is invalid, the rows exceed the memory budget, or the table was replaced after the first piece.
Task<Result<void>> add_copied(EngineContext* context, const sql::InsertRows* insert, sql::ObjectPtr table,
                              streams::SourceDefinition definition, CopyInput* copy, QueryControl* control);
// Writes all rows or none, and returns their number. With `read_ends`, it writes none and returns nullopt if another writer has a
// record of one of the keys at or after those offsets.
Task<Result<std::optional<uint64_t>>> write_copied(EngineContext* context, const CopyInput* copy,
                                                   const streams::EndOffsets* read_ends, QueryControl* control,
                                                   Warnings* warnings);

// The primary keys of a COPY into a table with on_conflict = 'error'.
class CopiedKeys {
 public:
  // Takes the keys of `copy`.
  CopiedKeys(const sql::Object& table, CopyInput& copy);

  ExistingRows& existing() { return existing_; }
  size_t bytes() const { return lines_.size() * (sizeof(uint64_t) + sizeof(ExistingRows::Key)); }
  // Errors of both: 23505, for the first such line.
  Result<void> check_distinct(const sql::InsertRows& statement) const;
  Result<void> check_absent(const sql::InsertRows& statement) const;

 private:
  std::vector<ExistingRows::Key> take_keys(CopyInput& copy);

  std::vector<uint64_t> lines_;  // of each key
  std::optional<uint64_t> repeated_line_;
  ExistingRows existing_;
};

}  // namespace weir::engine
