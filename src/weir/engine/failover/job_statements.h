// Executes ALTER JOB and RESTORE CATALOG, which change the shared catalog but none of its objects.
//
// Shard: runs on the engine's shard, without the DDL lock.
#pragma once

#include "weir/engine/job/job_manager.h"
#include "weir/engine/request.h"

namespace weir::engine {

class Failover;
class Privileges;

// Errors: 42704 for an unknown job or member; 55000 if the job must run on another member;
// kTopicAuthorizationFailed. Also propagates errors from SharedCatalog::update().
Task<Result<StatementResult>> execute_job_statement(Failover* failover, const JobManager* jobs, Privileges* privileges,
                                                    const sql::Prepared* statement, const Request* request);

}  // namespace weir::engine
