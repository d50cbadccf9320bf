// What somebody must be allowed for a statement, told from what it means.
//
//   CREATE ...             CREATE on its name, READ on what it reads; OR REPLACE also DELETE
//   CREATE SINK            WRITE on its topic
//   DROP                   DELETE, also on what CASCADE takes
//   ALTER ... OWNER        ALTER, and the same as CREATE on what it reads and writes
//   ALTER ... PAUSE        ALTER; RESUME too
//   SELECT, COPY, EXPLAIN  READ on what it reads
//   INSERT                 WRITE; UPDATE and DELETE look at the rows and need READ, too
//
// A source, a table and a plain view are only names for a topic or a query: those must be allowed as well.
// Pure.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/authorizer.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

// Of statements that were prepared together. `before`: the catalog without them, with everything that there is.
std::vector<RequiredPrivilege> required_privileges(const std::vector<sql::Prepared>& prepared, const sql::Catalog& before);
// Of an object, for as long as its job runs.
std::vector<RequiredPrivilege> job_privileges(const sql::Object& object, const sql::Catalog& catalog);
// Of somebody who reads the rows of the object `name`.
std::vector<RequiredPrivilege> read_privileges(std::string_view name, const sql::Catalog& catalog);

// "permission denied for "sales": User:alice may not read it: weir acl allow ...". kTopicAuthorizationFailed
Error permission_denied(const auth::Caller& caller, const RequiredPrivilege& privilege);

}  // namespace weir::engine
