#include "weir/console/live/panel_spec.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/split.h"
#include "weir/console/engine_routes.h"
#include "weir/console/view_routes.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

std::unexpected<Error> invalid_panel(std::string_view text) {
  return fail(
      ErrorCode::kInvalidArgument,
      fmt::format(
          "invalid panel \"{}\": expected ID=SOURCE, optionally followed by ;order=[-]COLUMN, ;limit=N or ;where=COLUMN:VALUE",
          text));
}

// "name=plant;last=60000;var.room=hall%201"
Result<engine::DashboardQuery> parse_dashboard_source(std::string text) {
  std::ranges::replace(text, ';', '&');
  const std::optional<std::vector<http::Field>> parameters = http::parse_query(text);
  if (!parameters) return fail(ErrorCode::kInvalidArgument, "the parameters of a dashboard must be percent-encoded");
  WEIR_TRY(engine::DashboardQuery query, dashboard_query_of(*parameters));
  if (query.name.empty()) return fail(ErrorCode::kInvalidArgument, "expected ~dashboard;name=NAME");
  return query;
}

}  // namespace

Result<PanelSpec> parse_panel(std::string_view text) {
  const size_t id_end = text.find('=');
  if (id_end == 0 || id_end == std::string_view::npos) return invalid_panel(text);
  PanelSpec spec{.id = std::string(text.substr(0, id_end)), .text = std::string(text.substr(id_end + 1)), .query = {}};
  if (constexpr std::string_view kDashboard = "~dashboard;"; spec.text.starts_with(kDashboard)) {
    WEIR_TRY(spec.dashboard, parse_dashboard_source(spec.text.substr(kDashboard.size())));
    return spec;
  }
  spec.query.limit = kPanelRowsDefault;
  std::string_view rest = spec.text;
  for (bool is_first = true; is_first || !rest.empty(); is_first = false) {
    const std::string_view part = take_part(rest, ';');
    if (is_first) {
      if (part.empty()) return invalid_panel(text);
      spec.query.view = part;
    } else if (part.starts_with("order=")) {
      const bool descending = part.substr(6).starts_with('-');
      spec.query.order.push_back({.column = std::string(part.substr(descending ? 7 : 6)), .descending = descending});
    } else if (part.starts_with("limit=")) {
      WEIR_TRY(spec.query.limit, parse_limit(part.substr(6), kPanelRowsMax));
    } else if (const size_t colon = part.find(':'); part.starts_with("where=") && colon != std::string_view::npos) {
      spec.query.equals.emplace_back(part.substr(6, colon - 6), part.substr(colon + 1));
    } else {
      return invalid_panel(text);
    }
  }
  return spec;
}

}  // namespace weir::console
