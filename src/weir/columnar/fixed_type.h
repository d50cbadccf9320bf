// Dispatches from a run-time type to the C++ type of its values in a Column.
#pragma once

#include <cstdint>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/numeric.h"
#include "weir/columnar/type.h"

namespace weir::columnar {

// Calls `visitor` with a zero of the C++ type that represents `kind` in Column::fixed. `kind` must have a fixed width.
template <typename Visitor>
decltype(auto) with_fixed_type(TypeKind kind, Visitor&& visitor) {
  switch (kind) {
    case TypeKind::kBoolean: return std::forward<Visitor>(visitor)(false);
    case TypeKind::kSmallint: return std::forward<Visitor>(visitor)(int16_t{0});
    case TypeKind::kInteger:
    case TypeKind::kDate: return std::forward<Visitor>(visitor)(int32_t{0});
    case TypeKind::kBigint:
    case TypeKind::kTime:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return std::forward<Visitor>(visitor)(int64_t{0});
    case TypeKind::kNumeric: return std::forward<Visitor>(visitor)(Numeric{});
    case TypeKind::kFloat4:
    case TypeKind::kFloat8: return std::forward<Visitor>(visitor)(0.0);
    case TypeKind::kInterval: return std::forward<Visitor>(visitor)(Interval{});
    default: WEIR_UNREACHABLE(static_cast<int>(kind));
  }
}

}  // namespace weir::columnar
