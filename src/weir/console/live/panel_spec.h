// What one part of a page wants to see: "users=views_per_user;order=-views;limit=8;where=country:PL".
//
// Pure. Format   docs/http.md, "Live".
#pragma once

#include <string>
#include <string_view>

#include "weir/engine/engine.h"

namespace weir::console {

inline constexpr size_t kPanelRowsDefault = 1000;
inline constexpr size_t kPanelRowsMax = 10'000;

struct PanelSpec {
  std::string id;    // what the browser calls it
  std::string text;  // without the id: equal panels of several browsers have the same
  engine::Engine::ReadQuery query;

  // One that the node keeps, no view.
  bool is_list() const { return query.view.starts_with('~'); }
};

// Errors: kInvalidArgument.
Result<PanelSpec> parse_panel(std::string_view text);

}  // namespace weir::console
