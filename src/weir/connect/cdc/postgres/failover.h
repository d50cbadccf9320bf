// Decides whether a server has the history that a source has read, and lets the slot follow a promoted standby.
//
// Errors: those of the connection.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/connect/cdc/postgres/setup.h"

namespace weir::connect::cdc {

struct ServerHistory {
  DatabaseIdentity identity;
  uint64_t lsn = 0;
  uint64_t fork_lsn = 0;  // where the server left the timeline of the source's position; 0 if it is on it, or never was
};

// Needs a replication connection.
Task<Result<ServerHistory>> read_history(postgres::Connection* replication, const ServerState* server, const Position* position);
// Fails if the server's history does not contain `position`, or if it was promoted without the slot.
Result<void> check_history(const Position& position, const ServerHistory& history, const ServerState& server);

// Fails if the option failover demands what the server cannot do.
Result<void> check_failover_option(const postgres::Connection& connection, const Settings& settings);
// Makes the slot's failover property match the option. Needs a replication connection, and a slot that is not in use.
Task<Result<void>> configure_slot_failover(postgres::Connection* replication, const Settings* settings);
// Reports what would prevent a failover without a snapshot, and the standbys that hold back the stream.
Task<Result<std::vector<std::string>>> failover_warnings(postgres::Connection* connection, const Settings* settings);

}  // namespace weir::connect::cdc
