// The firings of one alert, in tables: those that wait, those whose messages are on their way, and what became of the others.
//
// Owner    AlertPart. Pure.
// Holds    - a firing is at one place, by its state; what has an unsettled message is never forgotten
//          - of the others the last ones are kept: kHistory, and apart from them kCancelled, of which there can be many
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/alert/bounded_table.h"
#include "weir/alert/firing_record.h"

namespace weir::alert {

class FiringStore {
 public:
  static constexpr BoundedTable::Bounds kHistory{.rows_max = 100'000, .bytes_max = size_t{64} << 20};
  static constexpr BoundedTable::Bounds kCancelled{.rows_max = 2'000, .bytes_max = size_t{8} << 20};

  // `schema`: of the alert's rows.
  FiringStore(std::string alert, columnar::SchemaPtr schema, streams::Table& notes);

  // Puts it where it belongs.
  void put(const FiringRecord& record);
  // Forgets one that waits.
  void erase_waiting(const FiringKey& key);
  // One that waits or has an unsettled message.
  std::optional<FiringRecord> find_open(const FiringKey& key) const;
  // Firings with an unsettled message, oldest first.
  std::vector<FiringKey> unsettled() const;
  size_t unsettled_count() const { return unsettled_.size(); }

  // Without evidence and the bodies of messages: lists are read often.
  std::vector<Firing> newest(size_t limit) const;
  std::optional<Firing> find(uint64_t id) const;
  // Without headers.
  Firing to_firing(FiringRecord record) const;
  // All of them, whole, the oldest first.
  void for_each(FunctionRef<void(const FiringRecord&)> visit) const;
  // Firings that appeared before that time may be missing from the history; none: it is complete.
  std::optional<TimestampUs> evicted_before() const;

  std::vector<streams::Table*> tables();

 private:
  std::vector<const streams::Table*> all_tables() const;

  std::string alert_;
  columnar::SchemaPtr schema_;
  // The newest is first in each.
  streams::Table waiting_;
  streams::Table unsettled_;
  BoundedTable history_;
  BoundedTable cancelled_;
};

}  // namespace weir::alert
