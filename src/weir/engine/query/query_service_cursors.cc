// The part of QueryService that manages cursors and subscriptions.
#include <utility>

#include <fmt/format.h>

#include "weir/engine/query/query_service.h"

namespace weir::engine {

Task<void> QueryService::run_cursor(QueryService* self, Cursor* cursor) {
  const PreparedQueries& queries = cursor->queries();
  cursor->end(co_await self->run(&cursor->query(), &std::get<sql::SelectRows>(queries.statements.front().what), &queries,
                                 &cursor->control()));
}

Task<void> QueryService::run_subscription(Subscription* subscription, runtime::FairSemaphore::Permit job) {
  co_await subscription->run();
  job.reset();
}

Task<Result<FetchedRows>> QueryService::fetch(uint64_t id, Duration max_wait, bool is_authorized) {
  const auto found = cursors_.find(id);
  if (found == cursors_.end())
    co_return fail(Error(ErrorCode::kNotFound, "cursor does not exist; the query has ended").with(SqlState::kInvalidCursorName));
  const std::shared_ptr<RowStream> cursor = found->second.rows;
  const Deadline deadline =
      max_wait == Duration::max() ? Deadline::never() : Deadline::at(context_.env.executor.now() + max_wait);
  Result<ResultChunk> rows = co_await cursor->fetch(deadline);
  if (rows && !is_authorized) {
    const Result<void> allowed = co_await authorize(cursor->request());
    if (!allowed) rows = fail(allowed.error());
  }
  const bool is_last = !rows || rows->is_last;
  if (is_last) co_await close_cursor(id);
  if (!rows) co_return fail(rows.error());
  co_return FetchedRows{std::move(*rows), is_last ? 0 : id};
}

Task<void> QueryService::close_cursor(uint64_t id) {
  const auto found = cursors_.find(id);
  if (found == cursors_.end()) co_return;
  const std::shared_ptr<RowStream> cursor = std::move(found->second.rows);
  cursors_.erase(found);
  co_await cursor->close();
}

Task<Result<FetchedRows>> QueryService::open_cursor(std::string sql, bool prefers_log_order, Duration max_wait,
                                                    auth::Caller caller, RequestPtr request) {
  runtime::FairSemaphore::Permit place = open_cursors_.try_acquire(caller.principal.text());
  if (place == nullptr)
    co_return fail(Error(ErrorCode::kUnavailable, fmt::format("too many open queries (limit {})", open_cursors_.share()))
                       .with(SqlState::kConfigurationLimitExceeded));
  uint64_t version = store_.version();
  WEIR_CO_TRY(PreparedQueries queries, co_await prepare_queries(sql, &caller, std::move(request)));
  if (queries.statements.empty()) {  // the text is invalid, or is DDL
    sql::Catalog catalog = co_await privileges_.catalog_for(&caller);
    WEIR_CO_CHECK(co_await deployment_->prepare(sql, &catalog, &caller, queries.request.get()));
  }
  const bool is_single = queries.statements.size() == 1;
  const bool subscribes = is_single && std::holds_alternative<sql::Subscribe>(queries.statements.front().what);
  if (!subscribes && !(is_single && std::holds_alternative<sql::SelectRows>(queries.statements.front().what)))
    co_return fail(ErrorCode::kInvalidArgument, "expected a single query");
  while (subscribes && std::exchange(version, store_.version()) != store_.version()) {
    WEIR_CO_TRY(queries, co_await prepare_queries(sql, &caller, queries.request));
  }
  // Random, so that a client cannot guess the cursor of another; 53 bits, so that it is exact as a JSON number.
  uint64_t id = 0;
  while (id == 0 || cursors_.contains(id)) id = context_.env.random.word() >> 11;
  if (subscribes) {
    queries.request->is_subscription = true;
    const auto subscription = std::make_shared<Subscription>(context_, store_, privileges_, deployment_, std::move(queries));
    auto job = subscription->needs_job() ? query_jobs_.try_acquire(caller.principal.text()) : nullptr;
    if (subscription->needs_job() && job == nullptr) {
      co_return fail(
          SqlState::kConfigurationLimitExceeded,
          fmt::format("too many subscriptions to queries (limit {}); subscribe to a materialized view", kQueryJobsPerUser));
    }
    cursors_.emplace(id, OpenCursor{subscription, std::move(place)});
    tasks_.spawn(&QueryService::run_subscription, subscription.get(), std::move(job));
  } else {
    const streams::MemoryLimits limits{context_.options.memory_max, &context_.budget};
    const auto cursor = std::make_shared<Cursor>(context_.env, std::move(queries), limits, prefers_log_order);
    cursor->control().set_pool(context_.query_pool, caller);
    cursors_.emplace(id, OpenCursor{cursor, std::move(place)});
    tasks_.spawn(&QueryService::run_cursor, this, cursor.get());
  }
  co_return co_await fetch(id, max_wait, true);
}

}  // namespace weir::engine
