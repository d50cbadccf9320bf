// Limits the work of one call of a function on one row, so that one record cannot stop a job. The units are those of
// base/work_scope.h, and are also charged there.
#pragma once

#include <cstdint>

#include "weir/base/work_scope.h"

namespace weir::columnar {

inline constexpr uint64_t kRowWorkUnitsMax = 5'000'000'000;
inline constexpr const char* kRowWorkExceeded = "function call exceeds the work limit for one row; use smaller arguments";

class RowWork {
 public:
  // Returns false if the function must stop and fail the row with kRowWorkExceeded. All later charges are then denied.
  bool charge(uint64_t units) {
    units_ += units;
    if (!is_stopped() && !charge_work(units)) units_ = kRowWorkUnitsMax + 1;
    return !is_stopped();
  }
  bool is_stopped() const { return units_ > kRowWorkUnitsMax; }

 private:
  uint64_t units_ = 0;
};

}  // namespace weir::columnar
