// Queries that are asked once, as they were prepared.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/engine/request.h"
#include "weir/sql/prepare.h"
#include "weir/streams/plan.h"

namespace weir::engine {

struct PreparedQueries {
  std::vector<sql::Prepared> statements;           // SelectRows, InsertRows and Answers; none: the text changes something
  std::vector<streams::SourceDefinition> topics;   // that they read by their names
  std::shared_ptr<const sql::Catalog> known = {};  // what system tables tell; null: of everything
  std::string text = {};                           // as the client sent it
  auth::Caller caller = {};
  RequestPtr request = {};  // never null in what questions_of() returns
};

}  // namespace weir::engine
