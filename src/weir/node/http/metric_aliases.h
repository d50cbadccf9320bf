// Former names of renamed metrics. They are still exported, so that existing dashboards and alert rules keep working.
#pragma once

#include <string>

namespace weir::node {

// Appends a copy of each renamed metric family in `text` under its former name. `text` is a complete Prometheus exposition.
void add_metric_aliases(std::string& text);

}  // namespace weir::node
