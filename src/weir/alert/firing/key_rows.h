// The rows of the keys of an alert with Definition::row_key. Those that have not fired form a queue for each key, oldest first.
//
// Owner: KeyTracker. Performs no I/O.
//
// Invariants: a row keeps its FiringKey from its appearance to its removal, through updates and edits of the alert.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/firing/firing_record.h"
#include "weir/streams/state/table.h"

namespace weir::alert {

// Sorts by time.
std::string bytes_of(const FiringKey& firing);
// Reads the end of `bytes`.
FiringKey parse_firing_key(std::string_view bytes);

class KeyRows {
 public:
  struct Entry {
    FiringKey firing;
    std::string row;  // columnar/row.h
    bool has_fired = false;
  };

  // `definition` must outlive this object.
  explicit KeyRows(const Definition& definition) : definition_(definition) {}

  void put(std::string_view key, const Entry& entry);
  void erase(std::string_view key, const Entry& entry);
  std::optional<Entry> find(std::string_view key, const FiringKey& firing) const;
  std::optional<Entry> oldest(std::string_view key, bool has_fired) const;
  void for_each(FunctionRef<void(std::string_view key, const Entry&)> visit) const;

  // Applies the updates and removals of one tick, and leaves the new rows in `added`. Returns the firings of the removed rows.
  std::vector<FiringKey> update(const std::string& key, const std::vector<std::string>& removed, std::vector<std::string>& added);
  // Gives the rows of `key` the firings that they had under an earlier definition. Those in the state kWaiting have not fired.
  void adopt(const std::string& key, const std::vector<FiringRecord>& earlier);

  std::vector<streams::Table*> tables() { return {&rows_, &firings_}; }

 private:
  Row decode(std::string_view row) const { return decode_named_row(row, *definition_.plan->schema); }

  const Definition& definition_;
  streams::Table rows_{"firing rows", streams::Table::Order::kSorted};     // key, has fired, firing -> row
  streams::Table firings_{"row firings", streams::Table::Order::kHashed};  // row -> firing
};

}  // namespace weir::alert
