#include "weir/streams/ops/join/join_band.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/endian.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/join/join_store.h"
#include "weir/streams/ops/time/event_time.h"

namespace weir::streams {

using columnar::Column;
using columnar::TypeKind;

namespace {

constexpr int kFailedOrderClass = 63;
constexpr uint64_t kOrderSign = uint64_t{1} << 63;

bool has_order_number(TypeKind kind) {
  using enum TypeKind;
  return is_integer(kind) || is_float(kind) || kind == kDate || kind == kTime || kind == kTimestamp || kind == kTimestamptz;
}

uint64_t order_number_of_float(double value) {
  if (std::isnan(value)) return UINT64_MAX;
  const auto bits = std::bit_cast<uint64_t>(value == 0 ? 0.0 : value);
  return (bits & kOrderSign) != 0 ? ~bits : bits | kOrderSign;
}

// A number that never decreases as the value increases. Different numerics may have the same number.
uint64_t order_number(const Column& values, uint32_t row, int64_t shift_us) {
  switch (values.type.kind) {
    case TypeKind::kSmallint: return static_cast<uint64_t>(int64_t{values.get<int16_t>(row)}) ^ kOrderSign;
    case TypeKind::kInteger:
    case TypeKind::kDate: return static_cast<uint64_t>(int64_t{values.get<int32_t>(row)}) ^ kOrderSign;
    case TypeKind::kFloat4:
    case TypeKind::kFloat8: return order_number_of_float(values.get<double>(row));
    case TypeKind::kNumeric: return order_number_of_float(to_double(values.get<columnar::Numeric>(row)));
    default: break;
  }
  const auto value = values.get<int64_t>(row);
  return static_cast<uint64_t>(value == kEndOfTime ? value : shifted_time(value, shift_us)) ^ kOrderSign;
}

void append_number_order(std::string& order, uint64_t number, int order_class) {
  std::array<std::byte, kTimeOrderBytes> bytes{static_cast<std::byte>(order_class)};
  store_be(bytes.data() + 1, number);
  order.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
}

// A class holds the widths below a power of four.
int class_of_range_width(uint64_t width) { return (std::bit_width(width) + 1) / 2; }
uint64_t widest_range_of_class(int order_class) {
  return order_class >= 32 ? UINT64_MAX : (uint64_t{1} << (2 * order_class)) - 1;
}

}  // namespace

void append_value_order(std::string& order, const Column& values, uint32_t row) {
  if (has_order_number(values.type.kind)) return append_number_order(order, order_number(values, row, 0), 0);
  order += '\0';
  append_key(order, values, row);
}

std::string time_order(TimestampUs time, int order_class) {
  std::string order(1, static_cast<char>(order_class));
  append_sorted_time(order, time);
  return order;
}

TimestampUs time_of_order(std::string_view order) {
  WEIR_ASSERT(order.size() >= kTimeOrderBytes, order.size());
  return read_sorted_time(order.substr(1));
}

std::string after_prefix(std::string prefix) {
  while (prefix.back() == '\xFF') prefix.pop_back();  // ends at the class byte
  prefix.back() = static_cast<char>(static_cast<uint8_t>(prefix.back()) + 1);
  return prefix;
}

void JoinBand::Values::evaluate(const ExpressionPtr& expression, const columnar::Batch& batch) {
  if (expression == nullptr) return;
  columnar::RowErrors errors;
  column = expression->evaluate(batch, nullptr, errors);
  failed.assign(errors.empty() ? 0 : batch.rows, 0);
  for (const columnar::RowError& error : errors) failed[error.row] = 1;
}

JoinBand::JoinBand(BandSpec spec) : spec_(std::move(spec)) {
  lower_.shift_us = spec_.lower.shift_us;
  upper_.shift_us = spec_.upper.shift_us;
  if (!is_ordered()) return;
  // Ranges need a width, while remove_common_range() needs exact values.
  const TypeKind kind = spec_.value->type().kind;
  has_numbers_ = has_order_number(kind) || (kind == TypeKind::kNumeric && spec_.start != nullptr);
}

void JoinBand::evaluate_values(const columnar::Batch& batch) {
  value_.evaluate(spec_.value, batch);
  start_.evaluate(spec_.start, batch);
}

void JoinBand::evaluate_bounds(const columnar::Batch& batch) {
  lower_.evaluate(spec_.lower.value, batch);
  upper_.evaluate(spec_.upper.value, batch);
}

uint64_t JoinBand::number_of(const Values& values, uint32_t row) const {
  WEIR_ASSERT(has_numbers_);
  return order_number(*values.column, row, values.shift_us);
}

std::string JoinBand::order_of(const Values& values, uint32_t row, int order_class) const {
  std::string order;
  if (has_numbers_) {
    append_number_order(order, number_of(values, row), order_class);
  } else {
    order += static_cast<char>(order_class);
    append_key(order, *values.column, row);
  }
  return order;
}

void JoinBand::append_order(uint32_t row, std::string& order) const {
  if (value_.has_failed(row) || start_.has_failed(row)) {
    order += static_cast<char>(kFailedOrderClass);
  } else if (spec_.start == nullptr) {
    append_value_order(order, *value_.column, row);
  } else if (has_numbers_) {
    const uint64_t end = number_of(value_, row);
    append_number_order(order, end, class_of_range_width(end - std::min(end, number_of(start_, row))));
  } else {
    std::string end = order_of(value_, row, 0);
    const auto common = std::ranges::mismatch(end, order_of(start_, row, 0)).in1 - end.begin() - 1;
    end.front() = static_cast<char>(std::min<ptrdiff_t>(common, kFailedOrderClass - 1));
    order += end;
  }
}

std::string JoinBand::end_of_range(uint32_t row, int order_class) const {
  if (!upper_.is_known(row)) return {static_cast<char>(order_class + 1)};
  if (spec_.start == nullptr) return after_prefix(order_of(upper_, row, order_class));
  if (!has_numbers_) return after_prefix(order_of(upper_, row, order_class).substr(0, static_cast<size_t>(order_class) + 1));
  const uint64_t start = number_of(upper_, row);
  std::string end;
  append_number_order(end, start + std::min(widest_range_of_class(order_class), UINT64_MAX - start), order_class);
  return after_prefix(std::move(end));
}

void JoinBand::find_ranges(uint32_t row, uint64_t classes, std::vector<PositionRange>& ranges) const {
  ranges.clear();
  if (!is_ordered()) return ranges.push_back({{}, std::string(kEndOfPositions)});
  if (lower_.is_null(row) || upper_.is_null(row)) return;
  for (; classes != 0; classes &= classes - 1) {
    const int order_class = std::countr_zero(classes);
    const std::string first(1, static_cast<char>(order_class));
    if (order_class == kFailedOrderClass)
      ranges.push_back({first, std::string(kEndOfPositions)});
    else
      ranges.push_back({lower_.is_known(row) ? order_of(lower_, row, order_class) : first, end_of_range(row, order_class)});
  }
}

void JoinBand::remove_common_range(uint32_t row, uint32_t other_row, std::vector<PositionRange>& ranges) const {
  WEIR_ASSERT(is_ordered() && spec_.start == nullptr);
  PositionRange common{std::string(1, '\0'), std::string(1, '\1')};
  for (const uint32_t one : {row, other_row}) {
    if ((lower_.column != nullptr && !lower_.is_known(one)) || (upper_.column != nullptr && !upper_.is_known(one))) return;
    if (lower_.column != nullptr) common.from = std::max(common.from, after_prefix(order_of(lower_, one, 0)));
    if (upper_.column != nullptr) common.before = std::min(common.before, order_of(upper_, one, 0));
  }
  if (common.from >= common.before || ranges.empty() || ranges.front().from.front() != '\0') return;
  PositionRange above{std::move(common.before), std::exchange(ranges.front().before, std::move(common.from))};
  ranges.insert(ranges.begin() + 1, std::move(above));
}

}  // namespace weir::streams
