// Checks the server, and manages the replication slot of a source.
//
// Invariants:
// - The publication is created before the slot. Otherwise decoding fails at the first change in between.
// - A source that has been fenced must not end the session of its successor, or drop its slot; see SourceFence.
// - Only a publication with the source's comment is dropped. Any other belongs to the administrator.
//
// Errors: those of the connection; SQL errors whose message has the statements for the administrator.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/connect/cdc/postgres/position.h"
#include "weir/connect/cdc/postgres/settings.h"
#include "weir/postgres/connection.h"

namespace weir::connect::cdc {

struct ServerState {
  int64_t major_version = 0;
  std::string database_oid;
  bool has_free_slot = false;
  bool is_slot_wal_unlimited = false;  // max_slot_wal_keep_size
  bool accepts_any_standby = false;    // synchronous_standby_names has *
  bool may_create_publication = false;
  bool has_publication = false;
  bool owns_publication = false;
  bool has_slot = false;
  bool is_slot_foreign = false;  // of another database or plugin
  bool is_slot_lost = false;
  bool is_slot_user_alike = false;  // the session that uses the slot has this session's user and application name
  int64_t slot_pid = 0;             // of that session; 0 if there is none
  uint64_t confirmed_lsn = 0;
  uint64_t restart_lsn = 0;  // 0 without a valid slot
  uint64_t current_lsn = 0;
};

// Fails unless the server is a primary of version 14 or later with wal_level = logical.
Task<Result<ServerState>> read_server_state(postgres::Connection* connection, const Settings* settings);

// A predecessor may have created the object after its absence was checked. The next attempt finds it.
Error retrying_duplicate(const Error& error);

// Waits for the transactions that are writing, and returns the LSN at which the slot starts. Needs a replication connection.
Task<Result<uint64_t>> create_slot(postgres::Connection* replication, const Settings* settings);
// Ends the session that used the slot in `seen`, if it still does. Its client may be suspended or gone.
Task<Result<void>> release_slot(postgres::Connection* connection, const Settings* settings, const ServerState* seen);
// Releases the slot, and drops it unless it has changed since `seen`. Succeeds if there is no such slot.
Task<Result<void>> drop_unchanged_slot(postgres::Connection* connection, const Settings* settings, const ServerState* seen);
// Also ends the session that uses the slot.
Task<Result<void>> drop_slot_and_publication(postgres::Connection* connection, const Settings* settings);

// A recovery without the source's checkpoint does not tell which of these slots was that of the original.
Task<Result<std::vector<std::string>>> unused_slot_warnings(postgres::Connection* connection, const Settings* settings);
// Returns warnings about the retained WAL and the server's settings, and drops the slot if it exceeds the limit.
Task<Result<std::vector<std::string>>> limit_retained_wal(postgres::Connection* connection, const Settings* settings);

}  // namespace weir::connect::cdc
