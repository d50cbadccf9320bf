// Reads rows from the captured tables: the chunks of a snapshot, and TOAST values that are missing from the stream.
//
// Invariants: no call waits for a table lock, because the stream is not read meanwhile.
//
// Errors: those of the connection; kUnavailable if a privilege was revoked.
#pragma once

#include <optional>

#include "weir/connect/cdc/postgres/change_decoder.h"
#include "weir/postgres/connection.h"

namespace weir::connect::cdc {

// Reads the rows after the table's cursor, then writes the marker to the WAL. Returns nullopt if the table is locked
// or no longer matches its definition. For a table without a key, it leaves a cursor open on the server.
Task<Result<std::optional<Chunk>>> read_chunk(postgres::Connection* connection, ChangeDecoder* decoder, ChunkRequest request);

// Fills in the decoder's incomplete rows with the current values. Returns false if it must be called again later, because a
// table is locked or has changed, or a transaction is not visible yet.
Task<Result<bool>> read_missing_values(postgres::Connection* connection, ChangeDecoder* decoder);

}  // namespace weir::connect::cdc
