// The columns and key of a materialized view, which are all that downstream jobs depend on.
#pragma once

#include <string>
#include <vector>

#include "weir/columnar/batch.h"

namespace weir::streams {

struct ViewLayout {
  std::string name;
  columnar::SchemaPtr schema;
  std::vector<size_t> key;  // as in ViewDefinition
};

}  // namespace weir::streams
