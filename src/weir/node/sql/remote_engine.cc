#include "weir/node/sql/remote_engine.h"

#include <fmt/format.h>

#include "weir/node/sql/sql_supervisor.h"

namespace weir::node {
namespace {

// Each process counts changes from 1. The number of the process is kept above this many bits.
constexpr int kChangeNumberBits = 40;

}  // namespace

template <typename Call>
Task<Result<typename Call::Response>> RemoteEngine::call(Call call, runtime::StopToken stop) {
  WEIR_CO_TRY(const std::shared_ptr<SqlInstance> instance, co_await supervisor_.acquire());
  WEIR_CO_TRY(const runtime::FairSemaphore::Permit permit, co_await instance->admit_read(caller_));
  co_return co_await instance->calls().call<ChildRequest>(std::move(call), Deadline::never(), std::move(stop));
}

std::shared_ptr<const void> RemoteEngine::watcher_token() const { return supervisor_.watcher_token(); }

Task<Result<std::vector<engine::ObjectStatus>>> RemoteEngine::objects() {
  if (supervisor_.is_unused()) co_return std::vector<engine::ObjectStatus>();
  co_return co_await call(ListObjects{caller_});
}

Task<Result<engine::JobSummaries>> RemoteEngine::jobs() {
  if (supervisor_.is_unused()) co_return engine::JobSummaries();
  co_return co_await call(ListJobs{caller_});
}

Task<std::vector<Result<engine::ViewRows>>> RemoteEngine::read(std::vector<engine::Engine::ReadQuery> queries) {
  const size_t count = queries.size();
  Result<ReadViews::Response> views = fail(ErrorCode::kNotFound, "this node has no views");
  if (!supervisor_.is_unused()) views = co_await call(ReadViews{caller_, std::move(queries)});
  if (views && views->size() != count) views = fail(sql_process_lost());
  if (!views) co_return ReadViews::Response(count, fail(views.error()));
  co_return std::move(*views);
}

Task<Result<engine::DashboardRows>> RemoteEngine::read_dashboard(engine::DashboardQuery query, runtime::StopToken stop) {
  if (!supervisor_.is_unused() || !query.draft.empty()) co_return co_await call(ReadDashboard{caller_, std::move(query)}, stop);
  if (query.name.empty()) co_return engine::DashboardRows{.definition = R"({"dashboards":[]})"};
  co_return fail(ErrorCode::kNotFound, fmt::format("dashboard \"{}\" does not exist", query.name));
}

Task<Result<uint64_t>> RemoteEngine::changed(uint64_t change, Duration within) {
  const std::shared_ptr<SqlInstance> instance = co_await supervisor_.wait_for_engine(within);
  if (instance == nullptr) co_return fail(supervisor_.is_unused() ? ErrorCode::kDeadlineExceeded : ErrorCode::kUnavailable);
  const uint64_t base = instance->number() << kChangeNumberBits;
  WEIR_CO_TRY(const uint64_t number, co_await instance->wait_for_change(change < base ? 0 : change - base, within));
  co_return base + number;
}

Task<Result<std::vector<alert::Firing>>> RemoteEngine::firings(std::string alert, size_t limit, alert::FiringFilter filter) {
  if (supervisor_.is_unused()) co_return std::vector<alert::Firing>();
  co_return co_await call(ListFirings{caller_, std::move(alert), limit, filter});
}

Task<Result<std::vector<engine::AlertPeriods>>> RemoteEngine::periods(engine::PeriodQuery query) {
  if (!supervisor_.is_unused()) co_return co_await call(ListPeriods{caller_, std::move(query)});
  if (query.dashboard.empty()) co_return std::vector<engine::AlertPeriods>();
  co_return fail(ErrorCode::kNotFound, fmt::format("dashboard \"{}\" does not exist", query.dashboard));
}

Task<Result<alert::Firing>> RemoteEngine::firing(uint64_t id) {
  if (supervisor_.is_unused()) co_return fail(ErrorCode::kNotFound, fmt::format("firing {:016x} does not exist", id));
  co_return co_await call(GetFiring{caller_, id});
}

}  // namespace weir::node
