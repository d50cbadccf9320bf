// A black-box checker for transactions: compares what read_committed consumers saw of a topic with the transactions' outcomes.
//
//   duplicate             a value appears at two offsets
//   inconsistent-offsets  an offset held two values
//   lost-write            a value of a committed transaction was never seen
//   aborted-read          a value of an aborted transaction was seen
//   torn-transaction      only some values of a transaction with an unknown outcome were seen
//   unexpected-value      a value that no transaction wrote was seen
//
// Only the first violation is kept. The checker does not depend on the simulator.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "checkers/log_history.h"

namespace weir::sim {

enum class Fate : uint8_t { kUnknown, kCommitted, kAborted };

class CommittedHistory {
 public:
  explicit CommittedHistory(std::string topic) : topic_(std::move(topic)) {}

  void seen(size_t partition, Placed placed);
  size_t seen_count() const { return places_.size(); }
  bool has_seen(ValueId value) const { return places_.contains(value); }

  // Reports all values of one transaction, once the consumers have reached the end. Each value belongs to one transaction.
  void ended(std::span<const ValueId> values, Fate fate);
  // Call it after the last transaction.
  void all_told();

  const std::optional<Violation>& violation() const { return violation_; }

 private:
  using Place = std::pair<size_t, int64_t>;  // partition, offset
  void violate(const char* checker, std::string message);

  std::string topic_;
  std::map<ValueId, Place> places_;
  std::map<Place, ValueId> values_;
  size_t told_ = 0;  // the seen values that belong to a reported transaction
  std::optional<Violation> violation_;
};

}  // namespace weir::sim
