// Reads the definitions of the captured tables from PostgreSQL's catalog, and rejects tables that cannot be captured safely.
//
// Errors: those of the connection; SQL errors whose message has the statement that fixes the table.
#pragma once

#include <string>
#include <vector>

#include "weir/connect/cdc/captured_table.h"
#include "weir/connect/cdc/position.h"
#include "weir/connect/cdc/settings.h"
#include "weir/connect/cdc/snapshot.h"
#include "weir/connect/source_connector.h"
#include "weir/postgres/connection.h"

namespace weir::connect::cdc {

// Returns the tables in the order of the settings. Takes no table locks.
Task<Result<std::vector<CapturedTable>>> read_tables(postgres::Connection* connection, const Settings* settings);

struct StorageVersion {
  std::string text;  // changes when a table is rewritten or replaced, gets a column, or gets or loses a partition
  Visibility visibility;
  std::vector<uint32_t> writers;  // includes the transactions that have made such a change and are not visible yet
};
// One query, which is cheap enough for every batch.
Task<Result<StorageVersion>> read_storage_version(postgres::Connection* connection, const std::vector<CapturedTable>* tables);

// `oids` is a list such as "16390,16395". Returns false if one of the relations is locked.
Task<Result<bool>> are_relations_empty(postgres::Connection* connection, std::string oids);

// The relation SOURCE.NAME for a table.
SourceTable relation_of(const Settings& settings, size_t index, const CapturedTable& table);

// Fails if the table was captured with another key. Its old records could then be neither replaced nor deleted.
Result<void> check_key_format(const CapturedTable& table, const Position& position);

// Appends a warning for each difference between a relation and its table. Fails if the relation would show wrong values.
Result<void> compare_with_relation(const Settings& settings, const CapturedTable& table, const SourceTable& relation,
                                   std::vector<std::string>& warnings);

// Parses an integer in a query's result. NULL and invalid text are 0.
int64_t integer_of(std::string_view text);

}  // namespace weir::connect::cdc
