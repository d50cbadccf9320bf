// Builds the rows of a system table, setting columns by name.
//
// Owner: the function that fills one table for one query.
#pragma once

#include <concepts>
#include <span>
#include <string_view>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/sql/pg_catalog/oid_map.h"

namespace weir::sql {

class SystemRows {
 public:
  SystemRows(const SystemRelation& relation, columnar::TimestampUs now);

  // The time of the query.
  columnar::TimestampUs now() const { return now_; }
  // Starts a row. Nullable columns default to NULL, and others to 0, false or ''.
  SystemRows& add();
  // Sets a column of the current row. `column` must exist in the table.
  SystemRows& set(std::string_view column, bool value) { return put(column, value); }
  SystemRows& set(std::string_view column, std::integral auto value) { return put(column, static_cast<int64_t>(value)); }
  SystemRows& set(std::string_view column, double value) { return put(column, value); }
  SystemRows& set(std::string_view column, std::string_view value) { return put(column, std::string(value)); }
  SystemRows& set(std::string_view column, const char* value) { return put(column, std::string(value)); }
  SystemRows& set(std::string_view column, char value) { return put(column, std::string(1, value)); }
  SystemRows& set(std::string_view column, columnar::Interval value) { return put(column, value); }
  SystemRows& set_list(std::string_view column, std::span<const int64_t> values);

  std::vector<columnar::Batch> finish();

 private:
  using Cell = decltype(columnar::Value::datum);
  SystemRows& put(std::string_view column, Cell value);
  void end_row();

  const SystemRelation& relation_;
  columnar::TimestampUs now_;
  columnar::BatchBuilder builder_;
  std::vector<Cell> default_row_;
  std::vector<Cell> row_;
  std::vector<columnar::Batch> batches_;
};

// The hidden columns at the end of each table, which * omits: the table's OID and the inserting transaction, which is always 0.
inline constexpr std::string_view kHiddenSystemColumns[] = {"tableoid", "xmin"};
// The relation's columns with Weir's types, the hidden ones last.
columnar::SchemaPtr schema_of(const SystemRelation& relation);

struct SystemTableFiller {
  std::string_view table;  // the qualified name
  void (*fill)(const OidMap& oids, SystemRows& rows);
};
// The tables that can have rows, by subject.
std::span<const SystemTableFiller> relation_tables();            // pg_class, pg_attribute, pg_rewrite
std::span<const SystemTableFiller> key_tables();                 // pg_index, pg_constraint
std::span<const SystemTableFiller> type_tables();                // pg_type, pg_proc
std::span<const SystemTableFiller> server_tables();              // pg_namespace, pg_database, pg_roles
std::span<const SystemTableFiller> session_tables();             // pg_stat_activity, pg_settings
std::span<const SystemTableFiller> information_schema_tables();  // information_schema

}  // namespace weir::sql
