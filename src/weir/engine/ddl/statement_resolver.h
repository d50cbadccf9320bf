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

#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/sql/resolution.h"

namespace weir::engine {

class StatementResolver {
 public:
  StatementResolver(EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentReads deployment)
      : context_(context), store_(store), privileges_(privileges), deployment_(deployment) {}

  // Like DeploymentReads::prepare(). `catalog->resolutions()` is not null, and receives the resolutions.
  Task<Result<std::vector<sql::Prepared>>> prepare(std::string_view sql, sql::Catalog* catalog, const auth::Caller* caller,
                                                   const Request* request);

 private:
  Task<Result<sql::Resolution>> fetch(const sql::ResolveRequest* wanted, const auth::Caller* caller, client::Patience patience);

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const CurrentReads deployment_;
};

}  // namespace weir::engine
