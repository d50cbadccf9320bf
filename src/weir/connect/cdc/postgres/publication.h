// Keeps the publication in step with the captured tables.
//
// Invariants:
// - Only a publication with the source's comment is changed. Any other belongs to the administrator.
// - A table is removed if PostgreSQL would reject its UPDATE and DELETE statements because it is published.
// - A transaction locks one table, so it cannot deadlock with a migration of several.
//
// Errors: those of the connection; SQL errors whose message has the statements for the administrator.
#pragma once

#include <string>
#include <vector>

#include "weir/connect/cdc/captured_table.h"
#include "weir/connect/cdc/postgres/setup.h"
#include "weir/connect/cdc/table_list.h"

namespace weir::connect::cdc {

// Longer than the default deadlock_timeout, after which autovacuum gives up its lock.
inline constexpr Duration kPublicationLockWaitMax = 1500ms;

// Fails if the source can neither use nor change the publication for the tables that are being added.
Result<void> check_publication(const Settings& settings, const ServerState& server, const std::vector<ListedTable>& listed,
                               const std::vector<CapturedTable>& tables);
// Creates it, and adds the tables that are not locked.
Task<Result<void>> create_publication(postgres::Connection* connection, const Settings* settings, const ServerState* server,
                                      const std::vector<CapturedTable>* tables);

// The transactions that make the source's own publication contain exactly the publishable `tables`.
Task<Result<std::vector<std::string>>> publication_changes(postgres::Connection* connection, const Settings* settings,
                                                           const std::vector<CapturedTable>* tables);
// Returns a warning for each transaction that the server has rejected.
Task<Result<std::vector<std::string>>> change_publication(postgres::Connection* connection, std::vector<std::string> changes,
                                                          Duration lock_wait);
// Makes only the changes that the application's statements need. The source need not be running. Returns warnings.
Task<Result<std::vector<std::string>>> withdraw_unpublishable_tables(postgres::Connection* connection, const Settings* settings);

// Fails unless the publication sends all changes of the table.
Result<void> check_published(const Settings& settings, const ServerState& server, const CapturedTable& table);

}  // namespace weir::connect::cdc
