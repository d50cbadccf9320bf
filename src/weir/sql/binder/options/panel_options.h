// The WITH options of a dashboard and of its panels. web/src/dashboards/model.ts has the same list.
//
// Errors: kInvalidArgument, positioned at the invalid option.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/dashboard.h"

namespace weir::sql {

// The trimmed items of a list with commas.
std::vector<std::string_view> panel_list_items(std::string_view text);

// `kind` is that of a panel, or "dashboard". `columns` are those of the panel's query, which some options name.
Result<Dashboard::Options> bind_panel_options(const SourceText& text, std::string_view kind, const std::vector<Option>& options,
                                              const std::vector<std::string>& columns);

}  // namespace weir::sql
