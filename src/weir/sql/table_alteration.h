// What ALTER TABLE does besides replacing the statement of its table.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/sql/prepare.h"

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

// Object::plan, without the step that gives the fields of a table the names of their columns. Queries are planned over the
// fields, so RENAME COLUMN changes no plan.
inline const streams::PlanPtr& stored_rows_of(const Object& object) {
  return object.table != nullptr && object.plan->kind == streams::PlanNode::Kind::kMap ? object.plan->inputs.front()
                                                                                       : object.plan;
}

// Null unless the statement is an ALTER TABLE that has an effect.
inline const TableAlteration* alteration_of(const Prepared& prepared) {
  const auto* const table = std::get_if<CreateSource>(&prepared.what);
  return table == nullptr ? nullptr : table->alteration.get();
}

}  // namespace weir::sql
