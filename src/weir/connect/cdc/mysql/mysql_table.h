// Derives a captured table from what MySQL shows about it, and stops tables that cannot be captured safely. Pure.
//
// Invariants: a running table has only the columns of its relation, so a new name is captured only after a statement.
#pragma once

#include <string>
#include <vector>

#include "weir/connect/cdc/captured_table.h"
#include "weir/connect/cdc/mysql/mysql_types.h"
#include "weir/connect/cdc/table_list.h"
#include "weir/mysql/connection.h"
#include "weir/mysql/statement.h"

namespace weir::connect::cdc {

struct MysqlSettings : CaptureSettings {
  database::Address address;  // without the password
  std::string password;       // a secret reference, or empty
  bool ignores_cascades = false;
};

// What does not change while the source is connected.
struct MysqlServer {
  mysql::Flavor flavor = mysql::Flavor::kMysql;
  bool ignores_table_case = false;  // lower_case_table_names
  bool logs_cascades = false;
  Charsets charsets = {};

  bool is_same_name(std::string_view a, std::string_view b) const;
  bool affects(const mysql::TableChange& change, const postgres::TableName& table) const;
};

struct MysqlTable {
  struct Field {
    std::string name;  // as the server spells it
    MysqlType type;
  };
  // Whether the relation can hold the numbers of a row.
  bool fits_relation(const Tuple& row) const;

  CapturedTable captured;
  std::vector<Field> fields = {};                 // for each of captured.format
  std::map<size_t, columnar::Type> retyped = {};  // the relation's type of each field that has another
};

// The statements whose results mysql_table_of() takes.
std::vector<std::string> definition_statements(const postgres::TableName& table);
// `shown` has those results, or why the table cannot be read. `progress` is null for a new table.
MysqlTable mysql_table_of(const Result<std::vector<mysql::Rows>>& shown, const MysqlSettings& settings, const MysqlServer& server,
                          const ListedTable& listed, const TableProgress* progress);

// Whether the options exclude this lowercase name, or the one that its column had before it was renamed.
bool is_excluded_column(const CaptureSettings& settings, const std::string& relation, const TableProgress* progress,
                        const std::string& column);
// Returns a new column of a table with only exclude_columns, or null. If the table was replaced, it may have excluded values.
const NumberedColumn* new_unlisted_column(const CaptureSettings& settings, const ListedTable& listed, const CapturedTable& table);
std::string quoted_for_mysql(const postgres::TableName& table);

}  // namespace weir::connect::cdc
