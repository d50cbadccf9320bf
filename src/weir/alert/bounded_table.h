// A table that keeps what was put last and forgets the rest: between half and all of what it may hold.
//
// Owner    a part of AlertPart. Pure.
// How      two tables: when the younger one is full the older one is emptied and takes its place.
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
  // `notes` remembers under `name` which table is the younger one: after a restart it must be filled before the first question.
  BoundedTable(std::string name, streams::Table::Order order, Bounds bounds, streams::Table& notes);

  std::optional<std::string_view> find(std::string_view key) const;
  void put(std::string_view key, std::string_view row);
  // Either of the two. A row that was put again may be in both.
  streams::Table& table(size_t which) { return tables_[which]; }
  const streams::Table& table(size_t which) const { return tables_[which]; }

 private:
  size_t active() const;

  bool is_full();

  std::string name_;
  Bounds bounds_;  // of each table
  streams::Table tables_[2];
  streams::Table& notes_;
  mutable std::optional<size_t> active_;  // as noted, once somebody has asked
  size_t bytes_since_check_ = 0;
};

}  // namespace weir::alert
