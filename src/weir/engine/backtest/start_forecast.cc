#include "weir/engine/backtest/start_forecast.h"

#include <algorithm>
#include <string>

#include <fmt/format.h>

#include "weir/engine/query/view_refresh.h"
#include "weir/engine/view_warnings.h"

namespace weir::engine {
namespace {

// For all alerts of a text.
constexpr Duration kForecastTimeMax = 2s;
constexpr Duration kDryRunForecastTimeMax = 10s;

Task<void> cancel_forecast_at(runtime::Executor* executor, MonoTime deadline, QueryControl* control) {
  (void)co_await runtime::sleep_until(*executor, deadline, control->token());
  control->cancel();
}

Task<Result<StartCount>> count_alert_start(const StartForecast* parts, const DataflowDefinition* dataflow,
                                           const StatementResult* result, QueryControl* control) {
  if (!std::get<alert::Definition>(dataflow->definition).notifies_existing) co_return StartCount();
  WEIR_CO_CHECK(control->check());
  for (const streams::ViewLayout& view : dataflow->views) {
    const auto change = std::ranges::find(result->changes, view.name, &ObjectChange::name);
    if (change != result->changes.end() && change->action != ObjectChange::Action::kKept)
      co_return fail(SqlState::kObjectNotInPrerequisiteState, fmt::format("view \"{}\" changes too", view.name));
    WEIR_CO_CHECK(co_await refresh_views(&parts->context, parts->deployment, std::vector(1, view.name), control));
  }
  co_return co_await parts->backtests.count_start(dataflow, &parts->queries, parts->request, control);
}

}  // namespace

Task<void> forecast_starts(StartForecast parts, const std::vector<DataflowDefinition>* alerts, StatementResult* result) {
  EngineContext& context = parts.context;
  const Duration time_max = parts.is_dry_run ? kDryRunForecastTimeMax : kForecastTimeMax;
  const MonoTime deadline = context.env.executor.now() + time_max;
  for (const DataflowDefinition& dataflow : *alerts) {
    QueryControl control(context, "CREATE ALERT", parts.request->caller, parts.request->stop.token());
    if (context.env.executor.now() >= deadline) control.cancel();
    runtime::TaskGroup timer(context.env.executor);
    timer.spawn(&cancel_forecast_at, &context.env.executor, deadline, &control);
    Result<StartCount> count = co_await count_alert_start(&parts, &dataflow, result, &control);
    control.cancel();
    (void)co_await timer.join();
    if (!count && context.env.executor.now() >= deadline)
      count = fail(ErrorCode::kCancelled, fmt::format("reading its input takes more than {} seconds", time_max / 1s));

    const std::string text = start_text(dataflow.name, count, parts.is_dry_run);
    if (parts.is_dry_run || !count || !count->is_empty()) append_warning(result->notices, warning_line(text));
    const auto change = std::ranges::find(result->changes, dataflow.name, &ObjectChange::name);
    if (change == result->changes.end()) continue;
    change->start = text;
    if (count) change->messages_at_once = static_cast<int64_t>(count->messages);
  }
}

}  // namespace weir::engine
