// The results of fetching from a cursor.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/engine/warnings.h"

namespace weir::engine {

// The progress of a query through its topics.
struct QueryProgress {
  uint64_t records = 0;
  int64_t remaining_records = -1;  // records left up to the end offsets; -1 if not known yet
};

// The rows that a query has produced since the previous fetch.
struct ResultChunk {
  columnar::SchemaPtr columns;
  std::vector<columnar::Batch> batches;
  bool is_last = false;  // these are the last rows
  Warnings warnings;
  QueryProgress progress;
  std::shared_ptr<const void> memory = {};  // charges the batches to the memory budget until it is released
};

struct FetchedRows : ResultChunk {
  uint64_t cursor = 0;  // the ID for the next fetch; 0 after the last rows
};

}  // namespace weir::engine
