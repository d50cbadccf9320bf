// Finds the windows and the watermark columns that decide when the state of a step ends.
#pragma once

#include <optional>
#include <vector>

#include "weir/streams/ops/time/time_steps.h"
#include "weir/streams/plan_properties.h"

namespace weir::sql {

// The column that closes first: a window bound if there is one, and otherwise any watermark column. Null if there is none.
const streams::WatermarkColumn* closing_column(const streams::PlanProperties& properties);
// The same, but only a window bound.
const streams::WatermarkColumn* closing_window_bound(const streams::PlanProperties& properties);

struct GroupWindow {
  streams::PlanPtr window;
  std::vector<streams::KeyRole> roles;  // of each key of the group
};
// The kWindow below `group`, if only kMaps separate them, the group has one of its bounds as a key, and nothing else reads them.
// The group can then compute the bounds itself.
std::optional<GroupWindow> window_of_group(const streams::PlanNode& group);

}  // namespace weir::sql
