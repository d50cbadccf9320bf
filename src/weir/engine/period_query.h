// A request for the keys that are firing now, or for the annotations of a dashboard, and its result for one alert.
#pragma once

#include <string>
#include <vector>

#include "weir/alert/firing/firing_period.h"

namespace weir::engine {

struct PeriodQuery {
  std::string alert = {};      // empty for all
  std::string dashboard = {};  // selects the alerts that relate to its panels, and their periods in `range`
  alert::PeriodRange range = {};
  size_t limit = 0;  // for each alert
};

struct AlertPeriods {
  std::string alert;
  std::vector<size_t> panels = {};  // of the dashboard
  alert::PeriodList list = {};
  std::string error = {};  // why `list` could not be read
};

}  // namespace weir::engine
