// Reads the definitions of the captured tables from PostgreSQL's catalog, and stops tables that cannot be captured safely.
//
// Errors: those of the connection.
#pragma once

#include <string>
#include <vector>

#include "weir/connect/cdc/captured_table.h"
#include "weir/connect/cdc/postgres/position.h"
#include "weir/connect/cdc/postgres/settings.h"
#include "weir/connect/cdc/snapshot.h"
#include "weir/connect/cdc/table_list.h"
#include "weir/postgres/connection.h"

namespace weir::connect::cdc {

// From this version on, PostgreSQL rejects UPDATE and DELETE if the replica identity has an unpublished generated column.
inline constexpr int64_t kGeneratedColumnsVersion = 18;

// The tables that the options name, followed by those that their patterns match now.
Task<Result<std::vector<postgres::TableName>>> select_tables(postgres::Connection* connection, const Settings* settings,
                                                             const std::vector<SourceTable>* declared);

// Returns the tables in the order of `listed`. Takes no table locks.
Task<Result<std::vector<CapturedTable>>> read_tables(postgres::Connection* connection, const Settings* settings,
                                                     const std::vector<ListedTable>* listed, const Position* position);

struct StorageVersion {
  std::string
      text;  // changes when a table is rewritten, replaced or unpublished, gets a column, or has other indexes or partitions
  Visibility visibility;
  std::vector<uint32_t> writers;  // includes the transactions that have made such a change and are not visible yet
};
// One query, which is cheap enough for every batch.
Task<Result<StorageVersion>> read_storage_version(postgres::Connection* connection, const std::vector<CapturedTable>* tables);

// Returns false if one of the relations is locked.
Task<Result<bool>> are_relations_empty(postgres::Connection* connection, std::vector<int64_t> oids);

// A condition for the rows of one partition, with which the server scans no others. Returns nullopt if it is locked.
Task<Result<std::optional<std::string>>> read_partition_condition(postgres::Connection* connection, int64_t oid);

// For a table without a key that has more than kKeylessRowsMax rows.
std::unexpected<Error> too_many_keyless_rows(const CapturedTable& table);

// Parses an integer in a query's result. NULL and invalid text are 0.
int64_t integer_of(std::string_view text);

}  // namespace weir::connect::cdc
