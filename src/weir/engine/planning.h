// Parses and plans the text of a client on the query pool, because both can take seconds, and constants any time.
//
// Errors: kCancelled; 54001 if the constants of a definition need too much work.
#pragma once

#include <string>
#include <string_view>

#include "weir/engine/query_pool.h"
#include "weir/engine/request.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

enum class PlanningUse : uint8_t {
  kQuery,
  kDraft,       // a dashboard or a generic plan, whose work is limited
  kDefinition,  // limited too: it holds the DDL lock, and is planned again on the engine's shard
};

struct PlannedText {
  std::string_view sql;
  const auth::Caller* caller;
  const Request* request;
  PlanningUse use = PlanningUse::kQuery;
};

// `plan` must use nothing that the shard changes meanwhile.
runtime::Task<Result<void>> plan_on_pool(QueryPool* pool, PlannedText text, FunctionRef<Result<void>()> plan);
runtime::Task<Result<sql::Outline>> outline_on_pool(QueryPool* pool, std::string user, std::string_view sql,
                                                    runtime::StopToken stop);

}  // namespace weir::engine
