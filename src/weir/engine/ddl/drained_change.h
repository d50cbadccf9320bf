// Executes a change after the outputs that it affects have delivered their rows (output_drain.h).
//
// The change is planned twice. Between the two, it waits outside the DDL lock.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/ddl/ddl_executor.h"
#include "weir/engine/query/query_service.h"

namespace weir::engine {

// The parts of the engine for a statement that takes more than one change or query.
struct DdlServices {
  EngineContext& context;
  const ObjectStore& store;
  Privileges& privileges;
  CurrentReads deployment;
  QueryService& queries;
  DdlExecutor& ddl;
  bool accepts = false;  // see ExecuteOptions
};

// The arguments are those of DdlExecutor::execute().
Task<Result<std::vector<StatementResult>>> execute_after_drain(DdlServices engine, std::string sql, ExecuteOptions options,
                                                               const auth::Caller* caller, TopicSwitch topic = {});

}  // namespace weir::engine
