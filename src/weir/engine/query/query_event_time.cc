// The statements of QueryService that report event time: SHOW WATERMARKS and SHOW WAITING FIRINGS.
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/engine/query/query_service.h"
#include "weir/engine/status/event_time_report.h"

namespace weir::engine {
namespace {

constexpr size_t kShownWaitingFiringsMax = 10'000;  // of each alert

}  // namespace

Task<Result<StatementResult>> QueryService::show_watermarks(const auth::Caller* caller) {
  std::optional<VisibleObjects> visible;
  if (privileges_.is_restricted(*caller)) visible = co_await privileges_.visible_objects(caller);
  const sql::Catalog& catalog = store_.objects().catalog;
  ViewRows rows{.schema = watermark_columns(), .key = {}, .rows = {}, .frontier = {}};
  std::vector<WarningSubject> subjects;
  for (const auto& [name, object] : catalog.all()) {
    if (object->physical_plan == nullptr) continue;
    if (visible && (!visible->describable.contains(name) || !visible->can_see_dependencies(*object, catalog))) continue;
    streams::JobStatus& status = subjects.emplace_back(warnings_.subject(name)).status;
    if (visible)
      std::erase_if(status.sources, [&](const streams::SourceTime& time) { return !visible->can_see_source(time.source); });
    add_watermark_rows(name, status, rows);
  }
  rows.warnings = co_await warnings_.all(std::move(subjects), caller);
  co_return StatementResult{.tag = "SHOW", .text = "", .rows = std::move(rows)};
}

Task<Result<StatementResult>> QueryService::show_waiting_firings(const auth::Caller* caller) {
  std::vector<std::string> alerts;
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    if (entry.kind == sql::ObjectKind::kAlert) alerts.push_back(entry.name);
  }
  const Names readable = co_await privileges_.allowed(caller, auth::Permission::kRead, std::move(alerts));
  co_await deployment_->load(std::vector(readable.begin(), readable.end()), kShortLoadTimeMax, {});
  const Names with_sources = co_await privileges_.with_visible_inputs(caller, readable);
  using enum alert::Firing::Kind;
  const alert::FiringFilter filter{.states = 1U << std::to_underlying(alert::Firing::State::kWaiting),
                                   .kinds = 1U << std::to_underlying(kFiring) | 1U << std::to_underlying(kInput)};
  ViewRows rows{.schema = waiting_firing_columns(), .key = {}, .rows = {}, .frontier = {}};
  std::vector<WarningSubject> subjects;
  for (const std::string& name : readable) {
    const Result<void> loaded = deployment_->check_loaded(name);
    if (!loaded && loaded.error().code() == ErrorCode::kUnavailable) co_return fail(loaded.error());
    std::vector<alert::Firing> firings =
        listed_firings(*deployment_, name, kShownWaitingFiringsMax + 1, filter, with_sources.contains(name));
    if (firings.size() > kShownWaitingFiringsMax) {
      firings.resize(kShownWaitingFiringsMax);
      append_warning(rows.warnings,
                     warning_line(fmt::format("alert \"{}\" has more waiting firings than these {}", name, firings.size())));
    }
    for (const alert::Firing& firing : firings) add_waiting_firing_row(firing, rows);
    subjects.push_back(warnings_.subject(name));
  }
  const Warnings warnings = co_await warnings_.all(std::move(subjects), caller);
  append_warnings(rows.warnings, warnings);
  co_return StatementResult{.tag = "SHOW", .text = "", .rows = std::move(rows)};
}

}  // namespace weir::engine
