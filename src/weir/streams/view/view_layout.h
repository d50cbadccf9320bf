// The columns of a materialized view and the format of its stored rows, which are all that downstream jobs depend on.
#pragma once

#include <string>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/streams/plan.h"

namespace weir::streams {

struct ViewLayout {
  std::string name;
  columnar::SchemaPtr schema;
  // As in ViewDefinition.
  std::vector<size_t> key;
  bool stores_rows_once = false;

  friend bool operator==(const ViewLayout& a, const ViewLayout& b) {
    return a.name == b.name && *a.schema == *b.schema && a.key == b.key && a.stores_rows_once == b.stores_rows_once;
  }
};

inline ViewLayout layout_of(const ViewDefinition& view) {
  return {view.name, view.plan->schema, view.key, view.stores_rows_once};
}

}  // namespace weir::streams
