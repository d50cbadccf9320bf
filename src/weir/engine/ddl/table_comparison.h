// Compares the new definition of a table with the one under which the records of its topic were written. No I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/topic_notes.h"
#include "weir/sql/table_text.h"
#include "weir/streams/plan.h"

namespace weir::engine {

// Returns the definition with the columns that earlier definitions have omitted.
sql::TableText with_omitted_columns(const std::string& definition, const TopicNotes& notes);
// Gives each column of `next` the field that it has in `known`, and a new column one that no other has had. Returns the new
// columns whose fields do not have their names.
std::vector<std::string> assign_fields(sql::TableText& next, const sql::TableText& known, const TopicNotes& notes);
// Adds WHEN MISSING: the noted value, or the default of a column that is not in `known`, unless that has no columns.
// Errors: 42804 if a noted value does not fit its column.
Result<void> assign_missing_values(sql::TableText& next, const sql::TableText& known, const TopicNotes& notes,
                                   const sql::SourceText& request);
// Notes the columns of `old` that `next` lacks, and returns their names.
std::vector<std::string> note_omitted_columns(const sql::TableText& old, const sql::TableText& next, TopicNotes& notes);
// Removes the notes about the fields that `next` reads. An omitted column whose name it gives to another field is dropped for
// good.
void note_present_columns(const sql::TableText& next, TopicNotes& notes);

// A definition with its meaning.
struct BoundTable {
  static Result<BoundTable> of(const std::string& statement);

  sql::TableText text;
  streams::SourceDefinition source;
  size_t omitted = 0;  // the last columns, which come from with_omitted_columns()
};

// Whether the columns, their constraints, the event time and the format are the same.
bool has_same_columns(const BoundTable& old, const BoundTable& next);
// Whether both read and write the same record keys.
bool has_same_key(const BoundTable& old, const BoundTable& next);

// A column of both definitions, by position.
struct ColumnPair {
  size_t old = 0;
  size_t next = 0;
};
// The columns that may have other values under `next`.
std::vector<ColumnPair> columns_in_doubt(const BoundTable& old, const BoundTable& next);

}  // namespace weir::engine
