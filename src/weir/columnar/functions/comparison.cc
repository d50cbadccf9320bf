// The operators = <> < <= > >= for every type except jsonb and arrays. Each type has two loops, equal and less; the other
// operators swap the operands or negate the result.
#include "weir/columnar/functions/comparison.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "weir/columnar/fixed_type.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/row.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

struct EqualTo {
  template <typename T>
  static bool test(const T& a, const T& b) {
    return a == b;
  }
  static bool test(const double& a, const double& b) { return a == b || (std::isnan(a) && std::isnan(b)); }
  static bool test(const Numeric& a, const Numeric& b) {
    return a.scale == b.scale ? a.low == b.low && a.high == b.high : compare(a, b) == 0;
  }
  static bool test(const Interval& a, const Interval& b) { return compare_intervals(a, b) == 0; }
};

struct LessThan {
  template <typename T>
  static bool test(const T& a, const T& b) {
    return a < b;
  }
  static bool test(const double& a, const double& b) { return a < b || (std::isnan(b) && !std::isnan(a)); }
  static bool test(const Numeric& a, const Numeric& b) { return a.scale == b.scale ? a.units() < b.units() : compare(a, b) < 0; }
  static bool test(const Interval& a, const Interval& b) { return compare_intervals(a, b) < 0; }
};

// Compares all rows, selected or not: a branch-free loop is faster than skipping rows.
template <typename T, typename Test>
void compare_values(const Operand& a, const Operand& b, bool negated, uint32_t rows, bool* out) {
  const T* const left = a.values<T>();
  const T* const right = b.values<T>();
  if (b.is_constant()) {
    const T value = *right;
    for (uint32_t i = 0; i < rows; ++i) out[i] = Test::test(left[i], value) != negated;
  } else if (a.is_constant()) {
    const T value = *left;
    for (uint32_t i = 0; i < rows; ++i) out[i] = Test::test(value, right[i]) != negated;
  } else {
    for (uint32_t i = 0; i < rows; ++i) out[i] = Test::test(left[i], right[i]) != negated;
  }
}

// Compares every row with one string. The length and the first eight bytes almost always decide, without a call and, for strings
// of up to eight bytes, without a branch. Heap bytes after a value are masked out. The last rows, which start less than eight
// bytes from the end of the heap, are compared bytewise.
void equal_to_text(const Column& column, std::string_view wanted, bool negated, bool* out) {
  const size_t first_bytes = std::min<size_t>(wanted.size(), 8);
  uint64_t first = 0;
  std::memcpy(&first, wanted.data(), first_bytes);
  const uint64_t mask = wanted.empty() ? 0 : ~uint64_t{0} >> (64 - first_bytes * 8);
  const char* const heap = column.heap.data();
  const uint32_t* const ends = column.ends.data();
  const auto size = static_cast<uint32_t>(wanted.size());
  uint32_t whole = column.rows;
  while (whole > 0 && (whole == 1 ? 0 : ends[whole - 2]) + size_t{8} > column.heap.size()) --whole;
  const auto compare_all = [&](auto rest_is_equal) {
    uint32_t begin = 0;
    for (uint32_t row = 0; row < whole; ++row) {
      uint64_t eight;
      std::memcpy(&eight, heap + begin, 8);
      const uint32_t end = ends[row];
      out[row] = (((end - begin) == size) & ((eight & mask) == first) && rest_is_equal(begin)) != negated;
      begin = end;
    }
  };
  if (size <= 8) {
    compare_all([](uint32_t) { return true; });
  } else {
    compare_all([&](uint32_t begin) { return std::memcmp(heap + begin + 8, wanted.data() + 8, size - 8) == 0; });
  }
  for (uint32_t row = whole; row < column.rows; ++row) out[row] = (column.text(row) == wanted) != negated;
}

void equal_texts(const Operand& a, const Operand& b, bool negated, uint32_t rows, bool* out) {
  const Operand& varying = a.is_constant() ? b : a;
  const Operand& other = a.is_constant() ? a : b;
  if (other.is_constant() && !varying.is_constant()) {
    equal_to_text(varying.column(), other.get<std::string_view>(0), negated, out);
    return;
  }
  for (uint32_t i = 0; i < rows; ++i) out[i] = (a.get<std::string_view>(i) == b.get<std::string_view>(i)) != negated;
}

template <typename T, bool negated>
void equal(Frame& frame) {
  bool* const out = frame.fixed<bool>();
  if constexpr (std::is_same_v<T, std::string_view>) {
    equal_texts(frame.arguments[0], frame.arguments[1], negated, frame.result.rows, out);
  } else {
    compare_values<T, EqualTo>(frame.arguments[0], frame.arguments[1], negated, frame.result.rows, out);
  }
}

template <typename T, bool swapped, bool negated>
void less(Frame& frame) {
  const Operand& a = frame.arguments[swapped ? 1 : 0];
  const Operand& b = frame.arguments[swapped ? 0 : 1];
  bool* const out = frame.fixed<bool>();
  if constexpr (std::is_same_v<T, std::string_view>) {
    for (uint32_t i = 0; i < frame.result.rows; ++i) out[i] = (a.get<T>(i) < b.get<T>(i)) != negated;
  } else {
    compare_values<T, LessThan>(a, b, negated, frame.result.rows, out);
  }
}

#define WEIR_COMPARISONS(kind, type)                                                                                  \
  {"=", {kind, kind}, kBoolean, equal<type, false>, false}, {"<>", {kind, kind}, kBoolean, equal<type, true>, false}, \
      {"<", {kind, kind}, kBoolean, less<type, false, false>, false},                                                 \
      {">", {kind, kind}, kBoolean, less<type, true, false>, false},                                                  \
      {"<=", {kind, kind}, kBoolean, less<type, true, true>, false}, {                                                \
    ">=", {kind, kind}, kBoolean, less<type, false, true>, false                                                      \
  }

constexpr Function kComparisons[] = {
    WEIR_COMPARISONS(kBoolean, bool),           WEIR_COMPARISONS(kSmallint, int16_t),
    WEIR_COMPARISONS(kInteger, int32_t),        WEIR_COMPARISONS(kBigint, int64_t),
    WEIR_COMPARISONS(kNumeric, Numeric),        WEIR_COMPARISONS(kFloat8, double),
    WEIR_COMPARISONS(kText, std::string_view),  WEIR_COMPARISONS(kDate, int32_t),
    WEIR_COMPARISONS(kTimestamp, int64_t),      WEIR_COMPARISONS(kTimestamptz, int64_t),
    WEIR_COMPARISONS(kInterval, Interval),      WEIR_COMPARISONS(kFloat4, double),
    WEIR_COMPARISONS(kTime, int64_t),           WEIR_COMPARISONS(kUuid, std::string_view),
    WEIR_COMPARISONS(kBytea, std::string_view),
};
#undef WEIR_COMPARISONS

template <typename T>
int order(const Operand& a, uint32_t row_a, const Operand& b, uint32_t row_b) {
  const T left = a.get<T>(row_a), right = b.get<T>(row_b);
  return LessThan::test(left, right) ? -1 : LessThan::test(right, left) ? 1 : 0;
}

}  // namespace

// A month counts as 30 days and a day as 24 hours.
int compare_intervals(const Interval& a, const Interval& b) {
  const auto span = [](const Interval& i) {
    return (static_cast<__int128>(i.months) * 30 + i.days) * 86'400'000'000 + i.microseconds;
  };
  return span(a) < span(b) ? -1 : span(b) < span(a) ? 1 : 0;
}

int compare_at(TypeKind kind, const Operand& a, uint32_t row_a, const Operand& b, uint32_t row_b) {
  switch (kind) {
    case kUnknown:
    case kText:
    case kUuid:
    case kBytea: return order<std::string_view>(a, row_a, b, row_b);
    case kJsonb:
      if (json_equal(a.get<std::string_view>(row_a), b.get<std::string_view>(row_b))) return 0;
      [[fallthrough]];
    case kArray: {
      std::string left, right;
      append_ordered_text(left, a.get<std::string_view>(row_a), a.column().type);
      append_ordered_text(right, b.get<std::string_view>(row_b), b.column().type);
      return left.compare(right);
    }
    default: return with_fixed_type(kind, [&](auto zero) { return order<decltype(zero)>(a, row_a, b, row_b); });
  }
}

std::span<const Function> comparison_functions() { return kComparisons; }

}  // namespace weir::columnar
