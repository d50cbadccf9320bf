// The input of a Top-N or window function operator: evaluates its keys, and skips the rows that fail or are late.
//
// A row has a time if the step has a TTL or a closing key. Times up to closed_until() are late. The bound only moves in
// finish_epoch(), and is stored.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/row.h"
#include "weir/streams/operator.h"
#include "weir/streams/ops/rank/rank_operators.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/expired_keys.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class RankInput {
 public:
  // The time of a row whose closing key is NULL.
  static constexpr TimestampUs kNeverClosed = INT64_MAX;

  RankInput(const PlanNode& step, const std::string& name, RankClosing closing);

  // Evaluates the keys of `delta`, and returns the rows to process.
  std::span<const uint32_t> read(const Batch& delta, Output& out);
  // These refer to the last batch. A closing key is the first key of the partition.
  std::span<const columnar::ColumnPtr> partition_columns() const { return partition_columns_; }
  std::span<const columnar::ColumnPtr> order_columns() const { return order_columns_; }
  void append_partition(std::string& key, uint32_t row) const {
    for (const columnar::ColumnPtr& column : partition_columns_) append_key(key, *column, row);
  }
  void append_order(std::string& key, uint32_t row) const {
    for (size_t i = 0; i < order_.size(); ++i) append_ordered_key(key, *order_columns_[i], row, order_[i].order);
  }
  TimestampUs time(uint32_t row) const { return times_->is_null(row) ? kNeverClosed : times_->get<TimestampUs>(row); }

  bool has_time() const { return progress_.has_value(); }
  bool has_ttl() const { return ttl_time_ != nullptr; }
  // Whether a partition with the time `latest` has outlived its TTL at `time`, even if the watermark does not show it yet.
  bool has_expired(TimestampUs latest, TimestampUs time) const {
    return has_ttl() && latest != kNoTime && time >= shifted_time(latest, closing_.delay_us);
  }
  // Advances closed_until() to the watermark, and returns it. `earliest` is the time of the state that would be deleted first.
  TimestampUs advance(TimestampUs watermark, std::optional<TimestampUs> earliest);
  TimestampUs closed_until() const { return progress_ ? progress_->get() : kNoTime; }
  // The watermark at which the result rows of a partition with the time `earliest` expire.
  std::optional<TimestampUs> expiry_of(std::optional<TimestampUs> earliest) const {
    return has_ttl() && earliest ? std::optional(shifted_time(*earliest, closing_.delay_us)) : std::nullopt;
  }
  // Counts a row that is applied, but for which the TTL may give a different result in another order of arrival. `latest` is the
  // time of its partition before the row, or kNoTime.
  void count_if_late(std::string_view partition, uint32_t row, TimestampUs latest, Output& out) const;
  // Call it when a partition is deleted.
  void on_expired(std::string_view partition, TimestampUs latest) {
    if (has_ttl()) expired_keys_.add(partition, latest);
  }
  void on_restored() {
    if (has_ttl()) expired_keys_.restore(closed_until());
  }
  void add_tables(std::vector<Table*>& tables);
  // The size of the key of the partition at the start of `key`.
  size_t partition_size(std::string_view key) const;

 private:
  void skip_late_rows(Output& out);

  std::vector<ExpressionPtr> partition_;
  std::vector<columnar::SortKey> order_;
  ExpressionPtr ttl_time_;
  RankClosing closing_;
  std::optional<StoredTime> progress_;
  ExpiredKeys expired_keys_;
  bool has_read_ = false;  // since the last advance()

  std::vector<columnar::ColumnPtr> partition_columns_;
  std::vector<columnar::ColumnPtr> order_columns_;
  columnar::ColumnPtr times_;
  std::vector<uint32_t> rows_;
};

}  // namespace weir::streams
