// How views and alerts do, for /metrics: one value for each of them, under its name.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/engine.h"

namespace weir::node {

void add_view_metrics(std::string& text, std::vector<engine::ObjectStatus> objects);

}  // namespace weir::node
