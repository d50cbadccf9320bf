// The rows of COPY FROM, which a session passes to the engine in pieces.
//
// The session executes the statement once without rows, to learn the columns, then once for each piece. The engine validates and
// encodes each piece, and writes all of them after the last.
//
// Owner: shared by the session and the engine, as Request::copy. Only the engine uses it during a call, and only the session
// between two calls.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "weir/columnar/batch.h"

namespace weir::sql {
struct Object;
}

namespace weir::engine {

struct CopyBatch {
  columnar::Batch rows;         // one text column for each of CopyInput::columns
  std::vector<uint64_t> lines;  // of each row in the input, for errors
};

struct CopyInput {
  // Set by the first call.
  std::string table;
  columnar::Schema columns;
  // Set by the session before each later call.
  std::vector<CopyBatch> batches;
  bool is_last = false;

  // The rest is for the engine only.
  struct Key {
    std::string bytes;  // as in columnar/row.h
    uint64_t line = 0;
  };
  struct Records {
    std::string bytes;                   // the key and then the value of each record
    std::vector<int32_t> sizes;          // two for each record; -1 for no key
    std::vector<int32_t> partitions;     // with partition_by: one for each record
    std::vector<Key> keys;               // with on_conflict = 'error': the primary key of each record
    std::shared_ptr<const void> memory;  // charges them to the memory budget
  };
  std::shared_ptr<const sql::Object> target;  // as of the first call
  std::vector<Records> records;
  size_t largest_bytes = 0;
  uint64_t largest_line = 0;
};

}  // namespace weir::engine
