// Stores the firings of one alert in tables: waiting firings, firings with pending or failed messages, and the history.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - Each firing is in the one table for its state. A firing with a pending message is never evicted.
// - The history is bounded by kHistory. Canceled firings can be numerous and are bounded separately, by kCancelled.
// - Firings with a message that RESEND can send are bounded by kFailed, so successful ones never evict them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/alert/firing/bounded_table.h"
#include "weir/alert/firing/firing_filter.h"
#include "weir/alert/firing/firing_record.h"

namespace weir::alert {

class FiringStore {
 public:
  static constexpr BoundedTable::Bounds kHistory{.rows_max = 100'000, .bytes_max = size_t{64} << 20};
  static constexpr BoundedTable::Bounds kFailed{.rows_max = 400'000, .bytes_max = size_t{256} << 20};
  static constexpr BoundedTable::Bounds kCancelled{.rows_max = 2'000, .bytes_max = size_t{8} << 20};

  // `schema` describes the alert's rows, and `key` lists its key columns.
  FiringStore(std::string alert, columnar::SchemaPtr schema, streams::Table& metadata, const std::vector<size_t>& key = {});

  // Stores the record in the table for its state.
  void put(const FiringRecord& record);
  // Like put(), for a record that may already be in the history.
  void replace(const FiringRecord& record);
  // Deletes a waiting firing.
  void erase_waiting(const FiringKey& key);
  // Finds a firing that is waiting, is held or has a pending message.
  std::optional<FiringRecord> find_open(const FiringKey& key, bool with_details = true) const;
  // Like find_open(), and also finds a firing with a kept message.
  std::optional<FiringRecord> find_unsent(const FiringKey& key, bool with_details = true) const;
  // Like find_unsent(), and also searches the history.
  std::optional<FiringRecord> find(const FiringKey& key) const;
  // Returns the firings with a pending message, oldest first.
  std::vector<FiringKey> pending_keys() const;
  // Returns the firings that have a kept message and no pending one.
  std::vector<FiringKey> failed_keys() const;
  size_t waiting_count() const { return waiting_.size(); }
  bool keeps_failed_messages() const { return failed_.size() > 0; }
  size_t pending_count() const { return pending_.size(); }
  // The size of all records that put() has stored, as a measure of work.
  uint64_t written_bytes() const { return written_bytes_; }
  bool is_empty() const;
  // Visits the newest `limit` firings in the state kWaiting, and returns the number of all.
  size_t visit_waiting(size_t limit, FunctionRef<void(const Firing&)> visit) const;

  // Returns the newest firings. Evidence and message bodies are omitted, because lists are read often.
  std::vector<Firing> newest(size_t limit, const FiringFilter& filter = {}) const;
  std::optional<Firing> find(uint64_t id) const;
  // Converts a stored record to the form that is returned to readers, omitting webhook headers.
  Firing to_firing(FiringRecord record) const;
  // Visits all firings with their details, oldest first.
  void for_each(FunctionRef<void(const FiringRecord&)> visit) const;
  // Firings that appeared before this time may have been evicted. Returns nullopt if the history is complete.
  std::optional<TimestampUs> evicted_before() const;

  // Visits the stored records of one of streams::kRanges ranges, by ascending ID. A firing never changes its range.
  void visit_range(size_t range, FunctionRef<void(const FiringKey&, std::string_view bytes)> visit) const;
  // Expires when a firing changes, or the store is destroyed.
  using Revision = std::weak_ptr<const void>;
  Revision revision() const;
  // Call it after tables() were changed from outside.
  void mark_changed() { revision_.reset(); }

  const std::vector<std::string>& key_columns() const { return key_columns_; }
  // The key columns that `row` has. The row of an earlier definition may lack some.
  Row key_of(const Row& row) const;
  // Their values as text, separated by commas.
  std::string key_text(const Row& row) const;

  std::vector<streams::Table*> tables();

 private:
  std::vector<const streams::Table*> all_tables() const;

  std::string alert_;
  columnar::SchemaPtr schema_;
  std::vector<std::string> key_columns_;
  mutable std::shared_ptr<const void> revision_;
  // Each table is sorted newest first.
  streams::Table waiting_;
  streams::Table pending_;
  BoundedTable history_;
  BoundedTable cancelled_;
  BoundedTable failed_;
  uint64_t written_bytes_ = 0;
};

}  // namespace weir::alert
