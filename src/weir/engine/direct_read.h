// A prepared query that a session executes on its own shard, without a Graph or a cursor. The caller checks the permissions, and
// that the catalog has not changed.
//
// Owner: the session. QueryService creates it.
#pragma once

#include <memory>
#include <optional>

#include "weir/base/time.h"
#include "weir/engine/result_chunk.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"

namespace weir::engine {

struct ServedRows;  // query/served_views.h

class DirectRead {
 public:
  // A snapshot of the relation, with its warnings. It is valid for one execution.
  using Pin = std::shared_ptr<const ServedRows>;

  virtual ~DirectRead() = default;
  // On any shard. Null if pin() is needed: for a table, and for a view that was not read recently.
  virtual Pin try_pin(MonoTime now) const = 0;
  // On the engine's shard, while the engine runs. Null if the statement must run as a cursor.
  virtual runtime::Task<Pin> pin(runtime::StopToken stop) const = 0;
  // On any thread. Returns the whole result, or nullopt if the statement reads too many rows, or fails. It may wait for the disk,
  // so a shard calls it within a runtime::CachedReadScope.
  virtual std::optional<ResultChunk> run(const ServedRows& rows) const = 0;
};

}  // namespace weir::engine
