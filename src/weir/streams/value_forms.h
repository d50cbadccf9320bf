// The types whose equal values can have different text, such as 1.0 and 1.00. A key does not determine such a value. Pure.
#pragma once

#include "weir/columnar/type.h"

namespace weir::streams {

inline bool has_multiple_forms(columnar::TypeKind kind) {
  using enum columnar::TypeKind;
  return kind == kNumeric || is_float(kind) || kind == kInterval || kind == kJsonb;
}

}  // namespace weir::streams
