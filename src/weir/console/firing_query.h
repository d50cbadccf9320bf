// Parses the filters of the lists of firings: docs/http.md, "Firings". No I/O.
#pragma once

#include <string>
#include <string_view>

#include "weir/alert/firing/firing.h"
#include "weir/alert/firing/firing_filter.h"
#include "weir/base/error.h"

namespace weir::console {

inline constexpr std::string_view kFiringFilters[] = {"state", "kind", "messages", "key", "after"};

// `name` is one of kFiringFilters. Errors: kInvalidArgument.
Result<void> set_firing_filter(alert::FiringFilter& filter, std::string_view name, std::string_view value);
// The value of the filter `after` that selects the firings that follow `firing`.
std::string position_after(const alert::Firing& firing);

}  // namespace weir::console
