// Translates ALTER ... ACCEPT, REVERT, REBUILD and DISCARD, and the drops of a text, for plan_change(). Pure.
//
// Errors: 55000 if there is nothing to revert to, or if a version to discard is in use.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/change_plan.h"

namespace weir::engine {

struct Reversion {
  std::string sql;                          // the earlier statements, each as CREATE OR REPLACE and with its semicolon
  VersionIds versions;                      // the saved versions that they restore
  std::vector<const ObjectEntry*> origins;  // the frozen versions that they were taken from, and the inputs that they define
};

// Null unless one of the statements is a REVERT.
const sql::ChangeVersion* find_revert(const std::vector<sql::Prepared>& prepared);
// Undoes the edit that saved the newest version of the object, as far as it concerns that version, its inputs and its readers.
Result<Reversion> plan_reversion(const Objects& objects, const sql::ChangeVersion& revert);

// `file` has the statements after the text.
Result<void> add_version_statements(const Objects& before, const std::vector<sql::Prepared>& prepared, ObjectsFile& file,
                                    EditRequest& request);
// For a table that gets a new topic, with or without its rows. A version that reads the old topic can never be restored.
void add_table_switch(const Objects& before, const sql::Object& table, bool keeps_rows, EditRequest& request);
// Rejects such a switch if it loses history without being asked to. `visible` has the changes that the caller may see.
Result<void> check_table_switch(const Objects& before, const ChangePlan& plan, const std::vector<ObjectChange>& visible,
                                const EditRequest& request);

}  // namespace weir::engine
