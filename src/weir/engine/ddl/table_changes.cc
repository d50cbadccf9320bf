#include "weir/engine/ddl/change_steps.h"

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/table_alteration.h"

namespace weir::engine {

Result<void> check_table_changes(const DdlChange& change) {
  const Objects& next = change.plan.next;
  for (size_t i = 0; i < change.statements.size(); ++i) {
    const sql::ObjectPtr object = sql::object_of(change.statements[i]);
    if (object == nullptr || change.statements[i].is_skipped) continue;
    const auto* const table = std::get_if<sql::CreateSource>(&change.statements[i].what);
    const ObjectEntry* const entry = next.entry(object->name);
    if (table == nullptr || table->alteration == nullptr || entry == nullptr) continue;
    const sql::TableAlteration& altered = *table->alteration;
    const bool must_keep_state = change.statements.size() == 1 && !altered.changes_types && !altered.copies_rows();
    if (must_keep_state && change.plan.new_dataflows.size() > change.plan.new_dataflows.count(entry->name)) {
      return fail(
          SqlState::kFeatureNotSupported,
          fmt::format(
              "cannot {} the column, because a dependent object would lose its state; to rebuild it, use CREATE OR REPLACE TABLE",
              !altered.dropped.empty()  ? "drop"
              : altered.renamed.empty() ? "add"
                                        : "rename"));
    }
    if (entry->unit.empty()) continue;
    if (entry->unit == change.unit)
      return fail(SqlState::kFeatureNotSupported,
                  "a file of objects cannot alter its own table; run ALTER TABLE alone, then change its CREATE TABLE");
    append_warning(
        change.results[i].warnings,
        fmt::format("\"{}\" is defined in \"{}\"; make the same change there before the next load", entry->name, entry->unit));
  }
  return {};
}

}  // namespace weir::engine
