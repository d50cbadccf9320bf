// A session's transaction block and the settings that it scopes. Data is not transactional: each statement takes effect when it
// completes, and a rollback restores only settings. Outside a block, the statements of one Query message, or those before a Sync,
// form an implicit transaction. No I/O.
//
// Member functions that return a string return a warning for the client, or an empty string if there is none.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "weir/pgwire/messages.h"
#include "weir/pgwire/session_memory.h"
#include "weir/pgwire/settings.h"

namespace weir::pgwire {

class TransactionState {
 public:
  static constexpr size_t kSavepointsMax = 1'000'000;  // drivers can create one per statement

  explicit TransactionState(Settings settings = {});

  TransactionStatus status() const { return status_; }
  // The current settings. The pointer is replaced whenever a setting may have changed.
  const std::shared_ptr<const Settings>& settings() const { return current_.settings; }

  // Errors: propagates errors from Settings::set(). Returns 25001 if the setting cannot be changed at this point of the
  // transaction.
  Result<std::string> set(std::string_view name, std::optional<std::string_view> value, Settings::Scope scope);
  void reset_all();

  void record_query() { has_queried_ = true; }
  void record_change() { ++current_.changes; }
  void record_error();

  void begin();
  // Ends the block, or the implicit transaction. A block that has failed is rolled back.
  std::string end(bool commits);
  // Valid only in a transaction block. Errors: 54000 (too many savepoints), 53200, 3B001 (the savepoint does not exist).
  Result<void> create_savepoint(std::string name, FairMemory::Reservation memory = {});
  Result<void> release_savepoint(std::string_view name);
  Result<std::string> roll_back_to(std::string_view name);

 private:
  struct Snapshot {
    std::shared_ptr<const Settings> settings;
    uint64_t changes = 0;  // statements so far that changed data or objects
  };
  struct Savepoint {
    std::string name;
    Snapshot snapshot;
    FairMemory::Reservation memory;
  };

  Result<size_t> find_savepoint(std::string_view name) const;
  std::string restore(const Snapshot& snapshot);

  TransactionStatus status_ = TransactionStatus::kNone;
  Snapshot current_;
  Snapshot initial_snapshot_;  // the state when the transaction began
  std::deque<Savepoint> savepoints_;
  bool has_queried_ = false;
};

}  // namespace weir::pgwire
