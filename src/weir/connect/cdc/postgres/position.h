// The position of a PostgreSQL source: everything that it needs to continue after a restart. It is stored as JSON. Pure.
#pragma once

#include "weir/connect/cdc/position.h"

namespace weir::connect::cdc {

// Identifies the history of one database. An LSN has no meaning in another one.
struct DatabaseIdentity {
  std::string system;
  std::string timeline;
  std::string database;  // its OID
  friend bool operator==(const DatabaseIdentity&, const DatabaseIdentity&) = default;
};

struct Position : CapturePosition {
  DatabaseIdentity identity;
  std::string slot;
  uint64_t lsn = 0;  // all transactions that commit before it are complete
  // The slot's restart_lsn when it was last seen. It goes back only if the server's files are replaced by an older copy.
  uint64_t restart_lsn = 0;
  // A transaction that was written in part: the LSN of its commit record, and the number of changes. The server repeats a
  // transaction in the same order.
  uint64_t partial_commit_lsn = 0;
  uint64_t partial_changes = 0;
  // These two are stored only with a recovery; see SlotPlan.
  std::string cluster = {};  // that wrote the position
  std::string original_slot = {};
  bool trims_padding = false;  // of char(n) values. It never changes, because the keys in the topics depend on it
};

std::string position_text(const Position& position);
// An empty text is the position of a new source. Errors: kMalformedFile.
Result<Position> parse_position(std::string_view text);

}  // namespace weir::connect::cdc
