// Prepares DDL statements, and performs the I/O that their binders request (sql/resolution.h).
//
// Owner: DdlExecutor, which calls it under the DDL lock.
//
// Invariants:
// - No I/O happens for a statement unless the caller may create its object and read its topics.
// - A statement that repeats the stored one gets the stored resolution, without I/O.
#pragma once

#include <string_view>
#include <vector>

#include "weir/engine/local/cluster_names.h"
#include "weir/sql/resolution.h"

namespace weir::engine {

class StatementResolver {
 public:
  StatementResolver(EngineContext& context, const ObjectStore& store, Privileges& privileges, ClusterNames& names)
      : context_(context), store_(store), privileges_(privileges), names_(names) {}

  // Like ClusterNames::prepare(). `catalog->resolutions()` is not null, and receives the resolutions.
  Task<Result<std::vector<sql::Prepared>>> prepare(std::string_view sql, sql::Catalog* catalog, const auth::Caller* caller,
                                                   const Request* request);

 private:
  Task<Result<sql::Resolution>> fetch(const sql::ResolveRequest* wanted, client::Patience patience);

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  ClusterNames& names_;
};

}  // namespace weir::engine
