// Rows of a query that are fetched piece by piece.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/columnar/batch.h"

namespace weir::engine {

// How far a query has read the topics that it reads.
struct QueryProgress {
  uint64_t records = 0;
  int64_t behind = -1;  // records up to their present ends; -1: not known yet
};

// What was found since the last time.
struct FoundRows {
  columnar::SchemaPtr columns;
  std::vector<columnar::Batch> batches;
  bool is_over = false;  // those were all
  std::string warning;
  QueryProgress progress;
  std::shared_ptr<const void> memory = {};  // the batches count against the budget while this lives
};

struct FetchedRows : FoundRows {
  uint64_t cursor = 0;  // to fetch more by; 0: those were all
};

}  // namespace weir::engine
