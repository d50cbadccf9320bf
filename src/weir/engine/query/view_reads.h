// The reads of whole views, which the HTTP API and the console make without SQL.
//
// Owner: Engine, on its shard. It has no state of its own.
#pragma once

#include <vector>

#include "weir/engine/engine.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/status/object_warnings.h"
#include "weir/streams/view/view_snapshot.h"

namespace weir::engine {

class ViewReads {
 public:
  ViewReads(EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentReads deployment)
      : context_(context), store_(store), privileges_(privileges), deployment_(deployment) {}

  // See Engine::read_all().
  Task<std::vector<Result<ViewRows>>> read_all(std::vector<Engine::ReadQuery> queries, auth::Caller caller);

 private:
  struct PinnedRead {
    sql::SelectRows statement;
    streams::ViewSnapshotPtr snapshot;
  };
  // `catalog` contains only the objects that are visible to the reader.
  Result<PinnedRead> pin_for_read(const Engine::ReadQuery& query, const sql::Catalog& catalog) const;
  Task<Result<ViewRows>> read_snapshot(const Engine::ReadQuery* query, Result<PinnedRead> pinned, const auth::Caller* caller);

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const CurrentReads deployment_;
  const ObjectWarnings warnings_{context_, store_, privileges_, deployment_};
};

}  // namespace weir::engine
