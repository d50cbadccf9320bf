// A model of a captured database for scenario "arrivals", and of its connector.
//
// The tables `debit` and `credit` have the columns (id, n, txn). After every commit they have the same IDs with opposite amounts,
// and row 0 has the number of that commit. Changes and snapshot rows form one log, which the connector reads as far as it has
// been released, in batches that end anywhere.
#pragma once

#include <algorithm>
#include <array>
#include <map>

#include "arrivals_system.h"

namespace weir::sim::arrivals {

class Database final : public connect::SourceOverride {
 public:
  static constexpr std::array<std::string_view, 2> kTables = {"debit", "credit"};

  // Begins with some rows, and a snapshot of them.
  explicit Database(Trial& trial);

  // Commits a transaction that inserts, updates or deletes about this many rows of each table, and continues a snapshot.
  void commit(int64_t rows);
  // These change rows without events, and begin a snapshot.
  void lose_slot();
  void rewrite_amounts();
  bool is_snapshotting() const { return state_ != State::kComplete; }

  void release_some();
  void release(size_t entries) { released_ = std::min(released_ + entries, log_.size()); }
  void release_all() { released_ = log_.size(); }

  // For each commit: max(txn), count(*) and sum(n) of `debit`, and then of `credit`.
  const Rows& totals() const { return totals_; }
  // The last commit that the source has stored with a complete cut, or -1.
  int64_t captured_commit() const { return captured_commit_; }

  std::unique_ptr<connect::SourceConnector> make_connector(connect::Context& context) override;

 private:
  class Connector;
  enum class State : uint8_t { kComplete, kLacksRows, kLacksAmounts };
  struct Account {
    int64_t amount = 0;
    int64_t commit = 0;
  };
  struct Entry {
    size_t table = 0;
    int64_t id = 0;
    std::optional<Account> account;  // nullopt for a delete
    State state = State::kComplete;  // after this entry
    int64_t commit = -1;             // set in the last entry of a transaction or a snapshot chunk
  };

  // Changes the accounts, and returns their IDs.
  std::vector<int64_t> change(int64_t rows);
  void append(const std::vector<int64_t>& ids);
  void begin_snapshot(State state, std::vector<int64_t> changed);

  Trial& trial_;
  std::map<int64_t, Account> accounts_;
  Rows totals_;
  State state_ = State::kComplete;
  std::vector<int64_t> unread_;  // the IDs that the snapshot has yet to read or delete
  std::vector<Entry> log_;
  size_t released_ = 0;
  int64_t captured_commit_ = -1;
};

}  // namespace weir::sim::arrivals
