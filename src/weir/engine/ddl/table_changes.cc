#include "weir/engine/ddl/change_steps.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/lexer.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/sql/table_alteration.h"

namespace weir::engine {
namespace {

bool is_index_on_table(const sql::Object& object, const sql::Catalog& catalog) {
  const sql::ObjectPtr indexed = object.kind == sql::ObjectKind::kIndex ? catalog.find(object.reads.front()) : nullptr;
  return indexed != nullptr && indexed->kind != sql::ObjectKind::kMaterializedView;
}

// Whether a column of an index is followed by ASC, DESC or NULLS.
bool has_index_order(const sql::Object& object) {
  if (object.kind != sql::ObjectKind::kIndex) return false;
  const auto tokens = sql::tokens_of(object.text);
  const auto find = [&](std::string_view symbol) {
    return std::ranges::find_if(tokens, [&](const sql::Token& token) { return token.is_symbol(symbol); });
  };
  return find(")") - find("(") > 2 * std::ssize(object.key);
}

}  // namespace

Result<void> check_table_changes(const DdlChange& change, int planner) {
  const Objects& next = change.plan.next;
  for (size_t i = 0; i < change.statements.size(); ++i) {
    const sql::ObjectPtr object = sql::object_of(change.statements[i]);
    if (object == nullptr || change.statements[i].is_skipped) continue;
    if (!sql::PlannerRules{.version = planner}.has_table_changes &&
        (sql::has_added_column_syntax(object->text) || is_index_on_table(*object, next.catalog) || has_index_order(*object))) {
      return fail(SqlState::kObjectNotInPrerequisiteState,
                  "ASC or DESC in an index, added columns and indexes on tables need version 0.4, and a node of the cluster has "
                  "yet to be upgraded");
    }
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
