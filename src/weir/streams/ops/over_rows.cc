#include "weir/streams/ops/over_rows.h"

#include <algorithm>

#include "weir/base/memory_charge.h"
#include "weir/streams/ops/event_time.h"
#include "weir/streams/ops/rank_row.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {

static_assert(OverRows::kCopyNumberBytes == kSortedTimeBytes);

OverReach::OverReach(std::span<const RankFunction> functions) {
  const auto add_rows = [&](std::optional<int64_t> offset) {
    if (offset && *offset < 0) rows_before = std::max(rows_before, static_cast<uint64_t>(-*offset));
    if (offset && *offset > 0) rows_after = std::max(rows_after, static_cast<uint64_t>(*offset));
  };
  const auto add_offset = [&](const ExpressionPtr& offset) {
    if (offset != nullptr && std::ranges::find(offsets, offset->text(), &columnar::Expression::text) == offsets.end())
      offsets.push_back(offset);
  };
  for (const RankFunction& function : functions) {
    if (function.kind == RankFunction::Kind::kLagLead) add_rows(function.offset);
    if (function.kind != RankFunction::Kind::kNthValue && function.kind != RankFunction::Kind::kAggregate) continue;
    add_rows(function.frame.begin);
    add_rows(function.frame.end);
    add_offset(function.frame.begin_offset);
    add_offset(function.frame.end_offset);
    has_range = has_range || !function.frame.counts_rows;
  }
}

bool OverReach::reaches_back(const OverRow& row, std::string_view order, uint64_t distance) const {
  if (distance <= rows_before || (has_range && row.key.order() <= order)) return true;
  for (std::string_view bounds = row.bounds; !bounds.empty();) {
    if (take_sized(bounds) <= order) return true;
  }
  return false;
}

bool OverReach::reaches_ahead(const OverRow& row, std::string_view order, uint64_t distance) const {
  if (distance <= rows_after || (has_range && row.key.order() >= order)) return true;
  for (std::string_view bounds = row.bounds; !bounds.empty();) {
    if (take_sized(bounds) >= order) return true;
  }
  return false;
}

OverRow OverRows::decode(std::string_view key, std::string_view value) {
  OverRow row;
  row.key.bytes = key;
  row.key.partition_size = static_cast<uint32_t>(take_count(value));
  row.key.order_size = static_cast<uint32_t>(take_count(value));
  row.bounds = take_sized(value);
  if (!value.starts_with('\0')) row.result = value;
  return row;
}

RankKey OverRows::key_of_copy(RankKey key, uint64_t number) {
  copy_key_ = key.bytes;
  append_sorted_time(copy_key_, static_cast<int64_t>(number));
  key.bytes = copy_key_;
  return key;
}

uint64_t OverRows::copies_of(std::string_view key) {
  // Most rows have no copy or one, which lookups by hash can tell.
  for (const uint64_t number : {0U, 1U}) {
    if (!table_.find(key_of_copy({.bytes = key}, number).bytes)) return number;
  }
  uint64_t copies = 0;
  table_.scan_back(key_of_copy({.bytes = key}, INT64_MAX).bytes, [&](std::string_view last, std::string_view) {
    copies = static_cast<uint64_t>(read_sorted_time(last.substr(key.size()))) + 1;
    return false;
  });
  return copies;
}

std::optional<OverRow> OverRows::find(std::string_view key) const {
  const std::optional<std::string_view> value = table_.find(key);
  return value ? std::optional(decode(key, *value)) : std::nullopt;
}

void OverRows::begin_value(const RankKey& key, std::string_view bounds) {
  value_.clear();
  append_count(value_, key.partition_size);
  append_count(value_, key.order_size);
  append_sized(value_, bounds);
}

void OverRows::insert(const RankKey& key, std::string_view bounds) {
  begin_value(key, bounds);
  value_.append(result_bytes_, '\0');
  table_.put(key.bytes, value_);
}

void OverRows::set_result(const OverRow& row, std::string_view result) {
  constexpr size_t kReservedBytesMax = 128;
  if (result.size() <= kReservedBytesMax) result_bytes_ = std::max(result_bytes_, result.size());
  begin_value(row.key, row.bounds);
  value_ += result;
  table_.rows().put_scanned(row.key.bytes, value_);
}

size_t OverRows::load_before(const RankKey& position, bool is_change, std::vector<OverRow>& rows) const {
  const size_t begin = rows.size();
  size_t reaching = 0;
  table_.scan_back(position.bytes, [&](std::string_view key, std::string_view value) {
    if (!key.starts_with(position.partition())) return false;
    const OverRow row = decode(key, value);
    const size_t loaded = rows.size() - begin;
    if (loaded == reaching) {
      if (is_change && reach_.reaches_ahead(row, position.order(), loaded + 1)) ++reaching;
    } else if (!reach_.reaches_back(rows[begin + reaching], row.key.order(), loaded - reaching + 1)) {
      return false;  // the distance is from the first target, because only its ROWS frames are needed
    }
    rows.push_back(row);
    return charge_memory(sizeof row + key.size());
  });
  std::reverse(rows.begin() + static_cast<ptrdiff_t>(begin), rows.end());
  return reaching;
}

}  // namespace weir::streams
