// Makes the tables of a SQL text read the existing records of their topics as those were written: completes their statements,
// rejects the ones that would change stored values, and keeps the notes that later definitions need (decision 113).
#pragma once

#include <vector>

#include "weir/engine/catalog/default_topics.h"
#include "weir/engine/job/deployment.h"
#include "weir/engine/statement_result.h"

namespace weir::engine {

struct TableRedefinition {
  EngineContext& context;
  Deployment& deployment;
  const sql::Catalog& after;
  const std::vector<sql::Prepared>& statements;  // those of `choice.sql`; they are authorized
  const ExecuteOptions& options;
  DefaultTopics::Choice& choice;
  bool switches_topic = false;  // the text is a TRUNCATE, or an ALTER TABLE that copies the rows
};

// Updates `choice`, and returns whether its text has changed. Errors: those of StoredRowsCheck and of the brokers.
Task<Result<bool>> redefine_tables(TableRedefinition text);

}  // namespace weir::engine
