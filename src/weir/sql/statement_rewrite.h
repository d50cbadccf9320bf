// Edits the text of stored CREATE statements, for ALTER ... RENAME TO and for tables whose topic Weir chooses. Everything else in
// the text stays as the user wrote it. No I/O.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "weir/sql/catalog.h"

namespace weir::sql {

struct Select;           // parser/query_syntax.h
struct Statement;        // parser/syntax.h
struct TableAlteration;  // table_alteration.h
class TextEdits;         // text_edits.h

// The outermost queries of a statement.
std::vector<const Select*> queries_in(const Statement& statement);

// Returns the statement as it reads after the object `from` is renamed to `to`, whether it defines or reads that object. A table
// or sink keeps its topic. A text that does not parse is unchanged. `schema` is that of `to`, or empty for public.
std::string with_renamed_object(std::string_view statement, std::string_view from, std::string_view to,
                                std::string_view schema = {});
// The same for the queries of one statement of `text`.
void rename_in_queries(std::string_view text, const Statement& statement, std::string_view from, std::string_view to,
                       std::string_view schema, TextEdits& edits);
streams::PlanPtr with_renamed_leaves(const streams::PlanPtr& plan, std::string_view from, std::string_view to);
// Renames an object of the catalog, also in the objects that read it.
void rename_object(Catalog& catalog, const std::string& from, const std::string& to);

// Whether a valid CREATE TABLE statement has the option `topic`.
bool has_table_topic(std::string_view statement);
// Returns a valid CREATE TABLE statement with its option `topic` set.
std::string with_table_topic(std::string_view statement, std::string_view topic);
// Returns a valid CREATE TABLE statement as CREATE OR REPLACE TABLE.
std::string as_table_replacement(std::string_view statement);

// Returns a valid CREATE TABLE statement with `declarations` at the end of its column list.
std::string with_table_columns(std::string_view statement, std::string_view declarations);
// Returns a statement that means the same after `table` has gained `columns`. It gets EXCLUDING COLUMNS if it has a star, a
// natural join or one of their names.
std::string with_excluded_columns(std::string_view statement, std::string_view table, const std::vector<std::string>& columns);
// The same for any ALTER TABLE. After a rename, a query gets RENAMING COLUMNS, and an index the new name.
std::string with_altered_table(std::string_view statement, std::string_view table, const TableAlteration& change);
// Whether a statement names a column of `table` by its position, as in FROM t AS x (a, b).
bool has_positional_alias(std::string_view statement, const Object& table, size_t column);
// Returns a CREATE TABLE statement without the added columns that none of `readers` can see. Any other statement, or one without
// readers, is unchanged.
std::string without_unseen_columns(std::string_view statement, std::span<const std::string_view> readers);
// Whether a statement has WHEN MISSING or EXCLUDING COLUMNS, which version 0.3.0 cannot parse.
bool has_added_column_syntax(std::string_view statement);

}  // namespace weir::sql
