#include "weir/engine/job/deployment_reads.h"

#include <algorithm>

#include "weir/base/sql_state.h"

namespace weir::engine {

Error with_redirect(const Error& error, const Redirects& redirects) {
  const SqlDetail* const detail = error.sql_detail();
  if (detail == nullptr || error.sql_state() != SqlState::kUndefinedTable) return error;
  const auto found = redirects.find(detail->object);
  if (found == redirects.end()) return error;
  // The message is the summary, the quoted line with its caret, then a space and the hint.
  std::string_view line = std::string_view(error.message()).substr(detail->summary.size());
  if (!detail->hint.empty()) line.remove_suffix(std::min(detail->hint.size() + 1, line.size()));
  return Error(SqlState::kUndefinedTable, found->second + std::string(line))
      .with(SqlDetail{.summary = found->second, .position = detail->position, .object = detail->object});
}

Task<Result<std::vector<sql::Prepared>>> DeploymentReads::prepare(std::string_view sql, sql::Catalog* catalog,
                                                                  const auth::Caller* caller, const Request* request,
                                                                  PrepareOptions options) {
  std::vector<sql::Prepared> statements;
  const auto plan = [&]() -> Result<void> {
    WEIR_TRY(statements, sql::prepare(sql, *catalog, options.parameters, options.now));
    return {};
  };
  const Result<void> prepared = co_await plan_on_pool(&context_.query_pool, {sql, caller, request, options.use}, plan);
  if (prepared) co_return statements;
  if (prepared.error().sql_state() != SqlState::kUndefinedTable) co_return fail(prepared.error());
  const Redirects redirects = co_await redirects_for(caller);
  co_return fail(with_redirect(prepared.error(), redirects));
}

}  // namespace weir::engine
