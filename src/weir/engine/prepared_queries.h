// The prepared statements of a script of ad hoc queries and writes.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/engine/request.h"
#include "weir/sql/prepare.h"
#include "weir/streams/plan.h"

namespace weir::engine {

struct PreparedQueries {
  std::vector<sql::Prepared> statements;                     // empty for DDL
  std::vector<streams::SourceDefinition> topics;             // the topics that the statements read as topics.NAME
  std::shared_ptr<const sql::Catalog> visible_catalog = {};  // the catalog that system tables show; null for the full catalog
  std::string text = {};                                     // the SQL text as the client sent it
  auth::Caller caller = {};
  RequestPtr request = {};  // never null in the result of prepare_queries()
};

}  // namespace weir::engine
