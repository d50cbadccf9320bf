// Functions that handle NULL instead of propagating it, for every type; also NOT and the boolean tests.
#include <array>

#include "weir/columnar/expression/column_merger.h"
#include "weir/columnar/functions/comparison.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

template <bool wanted>
void null_test(Frame& frame) {
  const Operand& value = frame.arguments[0];
  bool* const out = frame.fixed<bool>();
  for (uint32_t i = 0; i < frame.result.rows; ++i) out[i] = value.is_null(i) == wanted;
}

// Two NULLs are not distinct.
template <bool wanted>
void distinct_from(Frame& frame) {
  const Operand& a = frame.arguments[0];
  const Operand& b = frame.arguments[1];
  bool* const out = frame.fixed<bool>();
  frame.each_row([&](uint32_t row) {
    const bool either = a.is_null(row) || b.is_null(row);
    const bool differ = either ? a.is_null(row) != b.is_null(row) : compare_at(a.column().type.kind, a, row, b, row) != 0;
    out[row] = differ == wanted;
  });
}

// GREATEST or LEAST of two values. NULLs are ignored.
template <int sign>
void extreme(Frame& frame) {
  const Operand& a = frame.arguments[0];
  const Operand& b = frame.arguments[1];
  std::vector<uint32_t> from_b;
  frame.each_row([&](uint32_t row) {
    if (b.is_null(row)) return;
    if (a.is_null(row) || compare_at(frame.result.type.kind, b, row, a, row) * sign > 0) from_b.push_back(row);
  });
  ColumnMerger merger(frame.result.type, frame.result.rows);
  merger.assign(a, nullptr);
  merger.assign(b, &from_b);
  frame.result = merger.finish(frame.errors);
}

void logical_not(Frame& frame) {
  const bool* const in = frame.arguments[0].values<bool>();
  bool* const out = frame.fixed<bool>();
  for (uint32_t i = 0; i < frame.result.rows; ++i) out[i] = !in[i];
}

// A NULL is stored as false.
template <bool truth, bool wanted>
void truth_test(Frame& frame) {
  const Operand& value = frame.arguments[0];
  bool* const out = frame.fixed<bool>();
  for (uint32_t i = 0; i < frame.result.rows; ++i) out[i] = (!value.is_null(i) && value.get<bool>(i) == truth) == wanted;
}

constexpr Function kTruth[] = {
    {"not", {kBoolean}, kBoolean, logical_not, false},
    {"is true", {kBoolean}, kBoolean, truth_test<true, true>, false, false},
    {"is not true", {kBoolean}, kBoolean, truth_test<true, false>, false, false},
    {"is false", {kBoolean}, kBoolean, truth_test<false, true>, false, false},
    {"is not false", {kBoolean}, kBoolean, truth_test<false, false>, false, false},
    {"is unknown", {kBoolean}, kBoolean, null_test<true>, false, false},
    {"is not unknown", {kBoolean}, kBoolean, null_test<false>, false, false},
};

constexpr TypeKind kStored[] = {kBoolean,     kSmallint, kInteger, kBigint, kNumeric, kFloat8, kText, kDate, kTimestamp,
                                kTimestamptz, kInterval, kJsonb,   kArray,  kFloat4,  kTime,   kUuid, kBytea};
constexpr size_t kEachType = std::size(kStored);

constexpr auto kForEachType = [] {
  std::array<Function, kEachType * 6> rows{};
  size_t next = 0;
  for (const TypeKind kind : kStored) {
    rows[next++] = {"is null", {kind}, kBoolean, null_test<true>, false, false};
    rows[next++] = {"is not null", {kind}, kBoolean, null_test<false>, false, false};
    rows[next++] = {"is distinct from", {kind, kind}, kBoolean, distinct_from<true>, false, false};
    rows[next++] = {"is not distinct from", {kind, kind}, kBoolean, distinct_from<false>, false, false};
    rows[next++] = {"greatest", {kind, kind}, kind, extreme<1>, false, false};
    rows[next++] = {"least", {kind, kind}, kind, extreme<-1>, false, false};
  }
  return rows;
}();

}  // namespace

std::span<const Function> boolean_functions() { return kTruth; }
std::span<const Function> null_functions() { return kForEachType; }

}  // namespace weir::columnar
