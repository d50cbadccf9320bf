#include "weir/console/query/query_routes.h"

#include "weir/codec/json_writer.h"
#include "weir/console/json.h"
#include "weir/console/query/query_lines.h"
#include "weir/console/sql_error.h"
#include "weir/console/sql_parameters.h"
#include "weir/console/sql_text.h"
#include "weir/http/json_response.h"

namespace weir::console {
namespace {

// After this long without rows, a progress line is sent, which also detects a disconnect.
constexpr Duration kProgressInterval = 250ms;

Task<std::string> take_lines(EngineAccess* engine, QueryLines* lines, runtime::StopToken gone) {
  std::string piece;
  const auto format = [&] { piece = lines->take(); };
  (void)co_await engine->compute(lines->take_cost(), format, std::move(gone));
  co_return piece;
}

}  // namespace

class QueryRoutes::Feed final : public http::BodySource {
 public:
  Feed(QueryRoutes& pages, std::unique_ptr<RegisteredStatement> listed, engine::FetchedRows found)
      : pages_(pages), listed_(std::move(listed)) {
    add(std::move(found));
  }
  ~Feed() override {
    if (cursor_ == 0) return;
    pages_.closing_.spawn([](EngineAccess* engine, uint64_t cursor) -> Task<void> { co_await engine->close_cursor(cursor); },
                          &pages_.engine_, cursor_);
  }

  Task<std::string> next(runtime::StopToken gone) override {
    std::string piece = co_await take_lines(&pages_.engine_, &lines_, gone);
    if (!piece.empty() || cursor_ == 0) co_return piece;
    Result<engine::FetchedRows> found = co_await pages_.engine_.fetch(cursor_, kProgressInterval);
    add(std::move(found));
    co_return co_await take_lines(&pages_.engine_, &lines_, gone);
  }

 private:
  void add(Result<engine::FetchedRows> found) {
    cursor_ = found ? found->cursor : 0;
    if (!found) return lines_.add(found.error());
    if (cursor_ == 0) listed_->complete();
    lines_.add(std::move(*found));
  }

  QueryRoutes& pages_;
  std::unique_ptr<RegisteredStatement> listed_;
  QueryLines lines_;
  uint64_t cursor_ = 0;  // 0 once the query has finished
};

namespace {

// The lines of statements that have been executed, formatted as they are sent.
class ExecutedLines final : public http::BodySource {
 public:
  ExecutedLines(EngineAccess& engine, std::vector<engine::StatementResult> results) : engine_(engine) {
    for (engine::StatementResult& result : results) {
      if (result.rows) memory_ = result.rows->memory;
      lines_.add(std::move(result));
    }
  }
  bool has_rows() const { return memory_ != nullptr; }
  Task<std::string> next(runtime::StopToken gone) override { return take_lines(&engine_, &lines_, std::move(gone)); }
  std::string take() { return lines_.take(); }

 private:
  EngineAccess& engine_;
  QueryLines lines_;
  std::shared_ptr<const void> memory_;  // shared by all results of one request
};

}  // namespace

void QueryRoutes::add_routes(http::Router& router) {
  router.add("POST", "/api/query", *this, &QueryRoutes::query, sql_body());
  router.add("POST", "/api/describe", *this, &QueryRoutes::describe, sql_body());
}

Task<void> QueryRoutes::close() { (void)co_await closing_.join(); }

Task<http::Response> QueryRoutes::query(http::Request request) {
  Result<std::string> sql = sql_of(request);
  if (!sql) co_return sql_error(sql.error());
  const Result<void> allowed = co_await check_read_only(&engine_, &request, *sql);
  if (!allowed) co_return sql_error(allowed.error());
  // X-Accel-Buffering stops nginx from buffering the rows.
  http::Response response{
      .content_type = "application/x-ndjson", .fields = {{"Cache-Control", "no-store"}, {"X-Accel-Buffering", "no"}}, .body = {}};
  std::unique_ptr<RegisteredStatement> listed = engine_.register_statement(*sql, request.peer, request.gone);
  if (const Result<void> applied = apply_setting_parameters(request, *listed); !applied) co_return sql_error(applied.error());
  bool has_cursor = false;
  const auto classify = [&] { has_cursor = is_query(*sql); };
  const Result<void> classified = co_await engine_.compute(sql->size(), classify, request.gone);
  if (!classified) co_return sql_error(classified.error());
  if (has_cursor) {
    Result<engine::FetchedRows> found =
        co_await engine_.open_cursor(std::move(*sql), false, kProgressInterval, listed->request());
    if (!found) co_return sql_error(found.error());
    response.source = std::make_unique<Feed>(*this, std::move(listed), std::move(*found));
    co_return response;
  }
  Result<std::vector<engine::StatementResult>> results =
      co_await engine_.execute(std::move(*sql), {.request = listed->request()});
  if (!results) co_return sql_error(results.error());
  listed->complete();
  // The constructor converts all rows.
  size_t bytes = 0;
  for (const engine::StatementResult& result : *results)
    bytes += result.rows ? result.rows->rows.size() * (longest_row_bytes(*result.rows) + 1) : result.text.size();
  std::unique_ptr<ExecutedLines> lines;
  const auto convert = [&] { lines = std::make_unique<ExecutedLines>(engine_, std::move(*results)); };
  const Result<void> converted = co_await engine_.compute(bytes, convert, request.gone);
  if (!converted) co_return sql_error(converted.error());
  if (lines->has_rows()) {
    response.source = std::move(lines);
    co_return response;
  }
  for (std::string piece = lines->take(); !piece.empty(); piece = lines->take()) response.body += piece;
  co_return response;
}

Task<http::Response> QueryRoutes::describe(http::Request request) {
  Result<std::string> sql = sql_of(request);
  if (!sql) co_return sql_error(sql.error());
  const std::unique_ptr<RegisteredStatement> listed = engine_.register_statement(*sql, request.peer, request.gone);
  const Result<engine::StatementDescription> described = co_await engine_.describe(std::move(*sql), {}, listed->request());
  if (!described) co_return sql_error(described.error());
  codec::JsonWriter json;
  json.begin_object().key("columns").raw(described->columns ? json_of_columns(*described->columns) : "null");
  co_return http::json_response(json.end_object().take());
}

}  // namespace weir::console
