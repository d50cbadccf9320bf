// The columns of a materialized view and the format of its stored rows, which are all that downstream jobs depend on.
#pragma once

#include <string>
#include <vector>

#include "weir/columnar/batch.h"

namespace weir::streams {

struct ViewDefinition;

struct ViewLayout {
  std::string name;
  columnar::SchemaPtr schema;
  std::vector<size_t> key;        // as in ViewDefinition
  bool stores_rows_once = false;  // without a key: the row is the table key (stored_rows.h)

  friend bool operator==(const ViewLayout& a, const ViewLayout& b) {
    return a.name == b.name && *a.schema == *b.schema && a.key == b.key && a.stores_rows_once == b.stores_rows_once;
  }
};

ViewLayout layout_of(const ViewDefinition& view);

}  // namespace weir::streams
