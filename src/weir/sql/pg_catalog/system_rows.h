// Rows of system tables, column by column by name.
//
// Owner    whoever fills one table for one query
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
  explicit SystemRows(const SystemRelation& relation);

  // A new row. Its columns are NULL where they may be, else 0, false or ''.
  SystemRows& add();
  // In the row that was added last. `column` is one of the table's.
  SystemRows& set(std::string_view column, bool value) { return put(column, value); }
  SystemRows& set(std::string_view column, std::integral auto value) { return put(column, static_cast<int64_t>(value)); }
  SystemRows& set(std::string_view column, double value) { return put(column, value); }
  SystemRows& set(std::string_view column, std::string_view value) { return put(column, std::string(value)); }
  SystemRows& set(std::string_view column, const char* value) { return put(column, std::string(value)); }
  SystemRows& set(std::string_view column, char value) { return put(column, std::string(1, value)); }
  SystemRows& set_list(std::string_view column, std::span<const int64_t> values);

  std::vector<columnar::Batch> finish();

 private:
  using Cell = decltype(columnar::Value::datum);
  SystemRows& put(std::string_view column, Cell value);
  void end_row();

  const SystemRelation& relation_;
  columnar::BatchBuilder builder_;
  std::vector<Cell> blank_;
  std::vector<Cell> row_;
  std::vector<columnar::Batch> full_;
};

// What each table has behind its columns, and * leaves out: its own number, and the transaction that wrote a row, of which there
// is none.
inline constexpr std::string_view kHiddenSystemColumns[] = {"tableoid", "xmin"};
// The columns as they lie here, the hidden ones last.
columnar::SchemaPtr schema_of(const SystemRelation& relation);

struct SystemTableFiller {
  std::string_view table;  // its full name
  void (*fill)(const OidMap& oids, SystemRows& rows);
};
// Those that ever have rows, by what they are about.
std::span<const SystemTableFiller> relation_tables();            // pg_class, pg_attribute, pg_rewrite
std::span<const SystemTableFiller> key_tables();                 // pg_index, pg_constraint
std::span<const SystemTableFiller> type_tables();                // pg_type, pg_proc
std::span<const SystemTableFiller> server_tables();              // pg_namespace, pg_database, pg_roles
std::span<const SystemTableFiller> session_tables();             // pg_stat_activity, pg_settings
std::span<const SystemTableFiller> information_schema_tables();  // information_schema

}  // namespace weir::sql
