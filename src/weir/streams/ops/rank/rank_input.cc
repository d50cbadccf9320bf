#include "weir/streams/ops/rank/rank_input.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/value_limit.h"
#include "weir/streams/ops/map.h"
#include "weir/streams/ops/rank/rank_row.h"

namespace weir::streams {
namespace {

bool keeps_only_latest_row(const PlanNode& step) {
  if (step.ttl_time == nullptr || step.first != 1U || step.skipped != 0) return false;
  for (const columnar::SortKey& by : step.order) {
    const std::string text = by.value->text();
    // DISTINCT ON also orders by the keys of the partition.
    if (std::ranges::none_of(step.columns, [&](const ExpressionPtr& key) { return key->text() == text; }))
      return by.order.is_descending && text == step.ttl_time->text();
  }
  return false;
}

}  // namespace

RankInput::RankInput(const PlanNode& step, const std::string& name, RankClosing closing)
    : partition_(step.columns),
      order_(step.order),
      ttl_time_(step.ttl_time),
      closing_(closing),
      expired_keys_(step.ttl_us, !keeps_only_latest_row(step)) {
  WEIR_ASSERT(step.kind == PlanNode::Kind::kRank && (!has_ttl() || closing.kind == RankClosing::Kind::kNever), name);
  if (has_ttl()) closing_.delay_us = shifted_time(step.ttl_us, 1);
  if (closing.kind == RankClosing::Kind::kPartition) std::swap(partition_.front(), partition_.at(closing.key));
  if (has_ttl() || closing.kind != RankClosing::Kind::kNever) progress_.emplace(name + ".closed");
}

std::span<const uint32_t> RankInput::read(const Batch& delta, Output& out) {
  columnar::HeldValues held;
  columnar::RowErrors errors;
  partition_columns_.clear();
  order_columns_.clear();
  for (const ExpressionPtr& by : partition_) partition_columns_.push_back(held.hold(by->evaluate(delta, nullptr, errors)));
  for (const columnar::SortKey& by : order_) order_columns_.push_back(held.hold(by.value->evaluate(delta, nullptr, errors)));
  if (has_ttl()) times_ = ttl_time_->evaluate(delta, nullptr, errors);
  if (closing_.kind == RankClosing::Kind::kPartition) times_ = partition_columns_.front();
  if (closing_.kind == RankClosing::Kind::kOrder) times_ = order_columns_.front();
  rows_.resize(delta.rows);
  std::iota(rows_.begin(), rows_.end(), 0);
  drop_failed_rows(std::move(errors), delta, rows_, out);
  if (has_time()) skip_late_rows(out);
  has_read_ = true;
  return rows_;
}

void RankInput::skip_late_rows(Output& out) {
  const TimestampUs until = closed_until();
  std::erase_if(rows_, [&](uint32_t row) {
    if (has_ttl() && times_->is_null(row)) {
      ++out.untimed_rows;
      out.last_untimed_row = row;
      return true;
    }
    if (until == kNoTime || time(row) > until) return false;
    out.add_late(row, has_ttl() ? kExpiredOnArrival : "the watermark was past its time by more than the allowed lateness");
    return true;
  });
}

void RankInput::count_if_late(std::string_view partition, uint32_t row, TimestampUs latest, Output& out) const {
  if (!has_ttl()) return;
  const TimestampUs at = time(row);
  if (expired_keys_.is_behind(at) &&
      expired_keys_.count_if_late(partition, {row, at, std::max(at, latest), latest == kNoTime}, out))
    return;
  // Only the latest time of a partition is stored, so it is unknown whether a pause longer than the TTL follows this row.
  if (expired_keys_.needs_earlier_rows() && has_expired(at, latest))
    out.add_late(row,
                 "the row is more than the ttl older than another row of its key, and was ranked although it may have expired");
}

TimestampUs RankInput::advance(TimestampUs watermark, std::optional<TimestampUs> earliest) {
  if (!progress_) return kNoTime;
  const TimestampUs until = std::min(shifted_time(watermark, -closing_.delay_us), kNeverClosed - 1);
  if (has_ttl()) expired_keys_.advance(std::max(until, closed_until()));
  return progress_->advance(until, std::exchange(has_read_, false) || (earliest && *earliest <= until));
}

size_t RankInput::partition_size(std::string_view key) const {
  size_t size = 0;
  for (const ExpressionPtr& value : partition_) size += key_size_of_value(key.substr(size), value->type());
  return size;
}

void RankInput::add_tables(std::vector<Table*>& tables) {
  if (progress_) tables.push_back(&progress_->table());
}

}  // namespace weir::streams
