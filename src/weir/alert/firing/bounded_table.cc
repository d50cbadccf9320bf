#include "weir/alert/firing/bounded_table.h"

#include "weir/runtime/worker_pool.h"

namespace weir::alert {

using streams::Table;

BoundedTable::BoundedTable(std::string name, Table::Order order, Bounds bounds, Table& metadata)
    : name_(std::move(name)),
      bounds_{bounds.rows_max / 2, bounds.bytes_max / 2},
      tables_{Table(name_ + "_0", order), Table(name_ + "_1", order)},
      metadata_(metadata) {}

size_t BoundedTable::active() const {
  if (!active_) runtime::call_on_owning_shard([this] { active_ = metadata_.find(name_) ? 1 : 0; });
  return *active_;
}

// Measuring a table's memory is expensive, so it is checked only periodically.
bool BoundedTable::is_full() {
  const Table& table = tables_[active()];
  if (table.size() >= bounds_.rows_max) return true;
  if (bytes_since_check_ < bounds_.bytes_max / 64) return false;
  bytes_since_check_ = 0;
  return table.bytes() >= bounds_.bytes_max;
}

std::optional<std::string_view> BoundedTable::find(std::string_view key) const {
  const auto row = tables_[active()].find(key);
  return row ? row : tables_[1 - active()].find(key);
}

void BoundedTable::put(std::string_view key, std::string_view row) {
  if (is_full()) {
    active_ = 1 - active();
    tables_[*active_].clear();
    runtime::call_on_owning_shard([this] { *active_ == 1 ? metadata_.put(name_, "1") : (void)metadata_.erase(name_); });
  }
  tables_[active()].put(key, row);
  bytes_since_check_ += key.size() + row.size();
}

void BoundedTable::erase(std::string_view key) {
  for (Table& table : tables_) {
    if (table.size() > 0) table.erase(key);
  }
}

}  // namespace weir::alert
