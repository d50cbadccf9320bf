// Verifies, by queries over its topic, that a new definition of a table keeps the values of the existing rows.
//
// Owner: one statement, under the DDL lock. The request can cancel the queries.
//
// Errors: they name no value, because creating a table does not require the permission to read it.
#pragma once

#include <string>

#include "weir/engine/context.h"
#include "weir/engine/ddl/table_comparison.h"
#include "weir/engine/request.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

class StoredRowsCheck {
 public:
  // `old` is null if no table of this name has read the topic. `is_dropped` selects the hints. All outlive this object.
  StoredRowsCheck(EngineContext& context, const Request& request, const BoundTable* old, const BoundTable& next, bool is_dropped)
      : context_(context), request_(request), old_(old), next_(next), is_dropped_(is_dropped) {}

  // Whether `old` has had rows, and all of them are deleted.
  Task<Result<bool>> has_only_deleted_rows();
  // Errors: 55000 for the key, 42804 for a type, 23502 for a new column.
  Task<Result<void>> run();

 private:
  enum class Tombstones : uint8_t { kApply, kSkip };
  // A query can read the tables old_rows, new_rows and records, of which the last has a row for each record with a value.
  Result<std::vector<sql::Prepared>> prepare(const std::string& from) const;
  Task<Result<bool>> exists(std::string from, Tombstones tombstones = Tombstones::kApply);
  Task<Result<void>> check_record_keys();
  Task<Result<void>> check_key();
  Task<Result<void>> check_column(ColumnPair column);
  Task<Result<void>> check_new_column(const sql::ColumnDeclaration* column);
  std::string add_key_action() const;
  std::string alter_hint(const std::string& action) const;

  EngineContext& context_;
  const Request& request_;
  const BoundTable* old_;
  const BoundTable& next_;
  bool is_dropped_;
};

// The session setting with which every table that is created again starts empty.
inline constexpr std::string_view kRecreateTablesEmpty = "weir.recreate_tables_empty";

}  // namespace weir::engine
