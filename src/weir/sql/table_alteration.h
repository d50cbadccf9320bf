// What ALTER TABLE does besides replacing the statement of its table.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/sql/catalog.h"

namespace weir::sql {

struct TableAlteration {
  bool copies_rows() const { return !copied_columns.empty(); }

  ObjectPtr before = {};
  std::vector<std::string> added = {};
  std::vector<std::string> dropped = {};
  std::map<std::string, std::string> renamed = {};  // the new names, by old name
  std::vector<std::string> dropped_objects = {};    // indexes, and readers with CASCADE; each precedes its dependencies
  bool changes_types = false;
  // If the rows move to a new topic: each new column and the row ID, computed from the columns of `before`.
  std::vector<columnar::ExpressionPtr> copied_columns = {};
};

}  // namespace weir::sql
