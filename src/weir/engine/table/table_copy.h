// Encodes the rows of COPY FROM (copy_input.h), and writes them in one Kafka transaction.
//
// Shard: called by TableWriter, on the engine's shard.
#pragma once

#include <cstdint>
#include <string>

#include "weir/engine/copy_input.h"
#include "weir/engine/query_control.h"
#include "weir/engine/table/table_records.h"
#include "weir/engine/warnings.h"

namespace weir::engine {

// Encodes one piece of the input. `table` and `definition` describe the target as it is now.
// Errors: a row is invalid, the rows exceed the memory budget, or the table was replaced after the first piece.
Task<Result<void>> add_copied(EngineContext* context, const sql::InsertRows* insert, sql::ObjectPtr table,
                              streams::SourceDefinition definition, CopyInput* copy, QueryControl* control);
// Writes all rows or none, and returns their number.
Task<Result<uint64_t>> write_copied(EngineContext* context, const CopyInput* copy, QueryControl* control, Warnings* warnings);

}  // namespace weir::engine
