// A table that evicts its oldest rows to stay within bounds. It uses two tables: when the active one is full, the other is
// cleared and becomes active. Once full, the table therefore stays between 50% and 100% of capacity.
//
// Owner: a component of AlertDataflow. Performs no I/O.
//
// Shard: a worker may use it. The metadata is always accessed on the shard.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/streams/state/table.h"

namespace weir::alert {

class BoundedTable {
 public:
  struct Bounds {
    size_t rows_max;
    size_t bytes_max;
  };
  // `metadata` records the active table under `name`. After a restart, it must be restored before the first call.
  BoundedTable(std::string name, streams::Table::Order order, Bounds bounds, streams::Table& metadata);

  std::optional<std::string_view> find(std::string_view key) const;
  void put(std::string_view key, std::string_view row);
  void erase(std::string_view key);
  size_t size() const { return tables_[0].size() + tables_[1].size(); }
  // Returns one of the two tables. A key that was written again may be in both.
  streams::Table& table(size_t which) { return tables_[which]; }
  const streams::Table& table(size_t which) const { return tables_[which]; }

 private:
  size_t active() const;

  bool is_full();

  std::string name_;
  Bounds bounds_;  // the limits of each of the two tables
  streams::Table tables_[2];
  streams::Table& metadata_;
  mutable std::optional<size_t> active_;  // cached from `metadata_` on first use
  size_t bytes_since_check_ = 0;
};

}  // namespace weir::alert
