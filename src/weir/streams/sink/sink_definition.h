// What CREATE SINK says, as a job is given it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/streams/plan.h"

namespace weir::streams {

struct SinkDefinition {
  std::string name;
  PlanPtr plan;
  std::optional<std::vector<size_t>> key;  // columns of the plan; none: rows only come
  std::string topic;
  std::optional<size_t> text = {};  // the column that is a record's value as it stands, NULL as nothing; none: all, as JSON
  bool is_transactional = false;    // whole epochs become visible at once
};

}  // namespace weir::streams
