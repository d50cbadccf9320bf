// A result whose rows are fetched incrementally: the cursor of a query, or a subscription.
//
// Owner: QueryService. Call fetch() until the result is complete, and close() before destruction.
//
// Shard: runs on the engine's shard.
#pragma once

#include "weir/engine/request.h"
#include "weir/engine/result_chunk.h"
#include "weir/runtime/task.h"

namespace weir::engine {

class RowStream {
 public:
  // A fetch returns about this much at most.
  static constexpr size_t kFetchedBytesMax = size_t{1} << 20;

  virtual ~RowStream() = default;
  virtual const RequestPtr& request() const = 0;
  // Completes as soon as rows are ready, the result has ended, or `deadline` has passed.
  virtual runtime::Task<Result<ResultChunk>> fetch(Deadline deadline) = 0;
  virtual runtime::Task<void> close() = 0;
};

}  // namespace weir::engine
