#include "weir/streams/ops/time/row_schedule.h"

#include <utility>

#include "weir/columnar/row.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {

RowSchedule::RowSchedule(columnar::SchemaPtr schema, const std::string& name, bool consolidates) : schema_(std::move(schema)) {
  if (consolidates) {
    sorted_.emplace(name, Table::Order::kSorted);
  } else {
    queue_.emplace(name);
  }
}

void RowSchedule::add(TimestampUs time, const Batch& batch, uint32_t row, int64_t weight) {
  if (queue_) {
    item_.assign(reinterpret_cast<const char*>(&weight), sizeof weight);
    append_row(item_, batch, row);
    return queue_->add(time, item_);
  }
  item_.clear();
  append_sorted_time(item_, time);
  append_row(item_, batch, row);
  add_to_counted_row(*sorted_, item_, weight);
}

void RowSchedule::flush() {
  if (queue_) queue_->flush();
}

bool RowSchedule::emit(TimestampUs until, Output& out) {
  columnar::BatchBuilder rows(schema_);
  size_t bytes = 0;
  const auto add_row = [&](std::string_view row, const char* weight) {
    if (rows.is_full()) out.batches.push_back(rows.finish());
    read_stored_row(row, rows, read_count(weight));
    bytes += row.size();
  };
  const auto has_room = [&] { return rows.rows() < columnar::kBatchRowsMax / 2 && bytes < kStepBytesMax; };
  bool is_done = false;
  if (queue_) {
    const auto visit = [&](TimestampUs, std::string_view item) { add_row(item.substr(sizeof(int64_t)), item.data()); };
    while (!is_done && has_room()) is_done = queue_->take(until, 1, visit);
  } else {
    KeyList due;
    sorted_->scan({}, [&](std::string_view key, std::string_view weight) {
      if (read_sorted_time(key) > until) return false;
      add_row(key.substr(kSortedTimeBytes), weight.data());
      due.add(key);
      return has_room();
    });
    is_done = has_room();
    for (const std::string_view key : due.views()) sorted_->erase(key);
  }
  if (rows.rows() > 0) out.batches.push_back(rows.finish());
  return is_done;
}

void RowSchedule::scan_range(size_t range, Visit visit) const {
  if (queue_) {
    return queue_->scan_range(range, [&](TimestampUs time, std::string_view item) {
      visit(time, item.substr(sizeof(int64_t)), read_count(item.data()));
    });
  }
  sorted_->scan_range(range, [&](std::string_view key, std::string_view weight) {
    visit(read_sorted_time(key), key.substr(kSortedTimeBytes), read_count(weight.data()));
    return true;
  });
}

std::optional<TimestampUs> RowSchedule::next_time() const { return queue_ ? queue_->next_time() : first_time_in(*sorted_); }

}  // namespace weir::streams
