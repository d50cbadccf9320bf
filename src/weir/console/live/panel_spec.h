// The query behind one panel of a page: "users=views_per_user;order=-views;limit=8;where=country:PL". No I/O.
//
// Format: docs/http.md, "Live updates".
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/engine/dashboard/dashboard_query.h"
#include "weir/engine/engine.h"

namespace weir::console {

inline constexpr size_t kPanelRowsDefault = 1000;
inline constexpr size_t kPanelRowsMax = 10'000;

struct PanelSpec {
  std::string id;    // chosen by the browser
  std::string text;  // without the id, so identical panels have the same text
  engine::Engine::ReadQuery query;
  std::optional<engine::DashboardQuery> dashboard = {};  // instead of `query`

  // Whether the source is a built-in list instead of a view.
  bool is_list() const { return query.view.starts_with('~'); }
};

// Errors: kInvalidArgument.
Result<PanelSpec> parse_panel(std::string_view text);

}  // namespace weir::console
