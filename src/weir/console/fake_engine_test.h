// A fake engine whose views the test fills. Only for this module's tests.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "weir/base/sql_state.h"
#include "weir/console/engine_access.h"
#include "weir/runtime/wait_queue.h"

namespace weir::console {

class FakeEngine final : public EngineAccess {
 public:
  explicit FakeEngine(runtime::Executor& executor) : executor_(executor) {}

  // Sets a row in a view of (user_id, views), keyed by user_id. A count of zero removes the row.
  void set(const std::string& view, int64_t user, int64_t views) {
    if (views > 0) {
      views_[view][user] = views;
    } else {
      views_[view].erase(user);
    }
    ++epoch_;
  }
  void publish() {
    ++change_;
    waiting_.notify_all();
  }

  std::unique_ptr<RegisteredStatement> register_statement(std::string_view, const runtime::Endpoint&,
                                                          const runtime::StopToken&) override {
    return std::make_unique<RegisteredStatement>();
  }
  Task<Result<std::vector<engine::StatementResult>>> execute(std::string sql, engine::ExecuteOptions options) override {
    if (sql.starts_with("BAD")) {
      co_return fail(Error(SqlState::kSyntaxError, "line 1: BAD\n        ^ expected a statement")
                         .with(SqlDetail{.summary = "syntax error", .hint = "expected a statement", .position = 1}));
    }
    co_return std::vector<engine::StatementResult>{{.tag = "RAN " + options.unit, .text = sql}};
  }
  Task<Result<engine::FetchedRows>> open_cursor(std::string sql, bool prefers_log_order, Duration max_wait,
                                                std::shared_ptr<engine::Request>) override {
    if (sql.starts_with("SELECT bad"))
      co_return fail(SqlState::kUndefinedColumn, "line 1: SELECT bad\n               ^ did you mean bat?");
    last_cursor = open_cursor_id = last_cursor + 1;
    co_return co_await fetch(last_cursor, max_wait);
  }
  Task<Result<engine::FetchedRows>> fetch(uint64_t cursor, Duration max_wait) override {
    EXPECT_EQ(cursor, open_cursor_id);
    ++fetches;
    const Deadline deadline = Deadline::at(executor_.now() + max_wait);
    while (found.empty() && query_failure.empty()) {
      if (!co_await waiting_.wait(executor_, deadline)) break;
    }
    engine::FetchedRows rows;
    if (!found.empty()) {
      static_cast<engine::ResultChunk&>(rows) = std::move(found.front());
      found.pop_front();
    } else if (!query_failure.empty()) {
      open_cursor_id = 0;
      co_return fail(SqlState::kDivisionByZero, query_failure);
    }
    if (rows.is_last) open_cursor_id = 0;
    rows.cursor = open_cursor_id;
    co_return rows;
  }
  Task<void> close_cursor(uint64_t cursor) override {
    if (cursor == open_cursor_id) open_cursor_id = 0;
    co_return;
  }
  Task<Result<engine::StatementDescription>> describe(std::string sql, std::vector<columnar::Type> parameters,
                                                      std::shared_ptr<engine::Request>) override {
    engine::StatementDescription described;
    if (sql.starts_with("SELECT")) described.columns = {{{"user_id", {.kind = columnar::TypeKind::kBigint}}}};
    co_return described;
  }
  Task<Result<std::vector<engine::ObjectStatus>>> objects() override {
    ++object_requests;
    std::vector<engine::ObjectStatus> objects;
    for (const auto& [name, users] : views_) {
      engine::ObjectStatus& object = objects.emplace_back();
      object = {.kind = sql::ObjectKind::kMaterializedView,
                .name = name,
                .unit = "shop",
                .sql = "CREATE ...",
                .rows = users.size(),
                .job = {}};
      object.job.records_lag = behind;
      object.job.frontier = frontier();
      if (!failure.empty()) object.job.failure = Error(ErrorCode::kDiskError, failure);
    }
    co_return objects;
  }
  Task<Result<engine::JobSummaries>> jobs() override { co_return job_summaries; }
  engine::JobSummaries job_summaries;
  Task<std::vector<Result<engine::ViewRows>>> read(std::vector<engine::Engine::ReadQuery> queries) override {
    ++rounds;
    std::vector<Result<engine::ViewRows>> results;
    for (const auto& query : queries) {
      ++reads;
      last_query = query;
      const auto found = views_.find(query.view);
      if (found == views_.end()) {
        results.push_back(fail(ErrorCode::kNotFound, "view \"" + query.view + "\" does not exist"));
      } else {
        results.push_back(rows_of(found->second));
      }
    }
    co_return results;
  }
  Task<Result<void>> compute(size_t /*bytes*/, FunctionRef<void()> work, runtime::StopToken /*disconnected*/) override {
    work();
    co_return Result<void>();
  }
  Task<Result<engine::DashboardRows>> read_dashboard(engine::DashboardQuery /*query*/, runtime::StopToken /*stop*/) override {
    co_return fail(ErrorCode::kNotFound, "no dashboards");
  }
  Task<Result<uint64_t>> changed(uint64_t change, Duration within) override {
    const Deadline deadline = Deadline::at(executor_.now() + within);
    while (change_ <= change) WEIR_CO_CHECK(co_await waiting_.wait(executor_, deadline));
    co_return change_;
  }
  Task<Result<std::vector<alert::Firing>>> firings(std::string alert, size_t limit, alert::FiringFilter filter) override {
    std::vector<alert::Firing> found;
    for (const alert::Firing& firing : fired) {
      if ((alert.empty() || firing.alert == alert) && alert::matches_filter(firing, filter) && found.size() < limit)
        found.push_back(firing);
    }
    co_return found;
  }
  Task<Result<std::vector<engine::AlertPeriods>>> periods(engine::PeriodQuery /*query*/) override {
    co_return std::vector<engine::AlertPeriods>();
  }
  Task<Result<alert::Firing>> firing(uint64_t id) override {
    for (const alert::Firing& firing : fired) {
      if (firing.id == id) co_return firing;
    }
    co_return fail(ErrorCode::kNotFound, "the firing does not exist");
  }

  int rounds = 0;
  int reads = 0;
  int object_requests = 0;
  engine::Engine::ReadQuery last_query;
  int64_t behind = 0;
  std::string failure;
  std::vector<alert::Firing> fired;
  // The chunks that the next query returns. It waits for more until a chunk is the last, or `query_failure` is set.
  std::deque<engine::ResultChunk> found;
  std::string query_failure;
  uint64_t last_cursor = 0;
  uint64_t open_cursor_id = 0;  // 0 if none is open
  int fetches = 0;

 private:
  streams::Frontier frontier() const { return {.epoch = epoch_, .positions = {}, .watermark = 1'000'000, .now = 2'000'000}; }
  engine::ViewRows rows_of(const std::map<int64_t, int64_t>& users) const {
    const columnar::Type bigint{.kind = columnar::TypeKind::kBigint};
    engine::ViewRows rows;
    rows.schema.fields = {{"user_id", bigint}, {"views", bigint}};
    rows.key = {0};
    for (const auto& [user, views] : users) rows.rows.push_back({{bigint, user}, {bigint, views}});
    rows.frontier = frontier();
    return rows;
  }

  runtime::Executor& executor_;
  std::map<std::string, std::map<int64_t, int64_t>> views_;
  uint64_t epoch_ = 0;
  uint64_t change_ = 1;
  runtime::WaitQueue waiting_;
};

}  // namespace weir::console
