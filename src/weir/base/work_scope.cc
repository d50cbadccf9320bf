#include "weir/base/work_scope.h"

#include <algorithm>
#include <utility>

namespace weir {
namespace {

// Charges saturate here, so that sums of them cannot overflow.
constexpr uint64_t kWorkUnitsMax = uint64_t{1} << 62;

constinit thread_local WorkScope* work_scope_of_thread = nullptr;

}  // namespace

WorkScope::WorkScope(FunctionRef<bool(uint64_t units)> may_continue)
    : may_continue_(may_continue), outer_(std::exchange(work_scope_of_thread, this)) {}

WorkScope::~WorkScope() { work_scope_of_thread = outer_; }

bool charge_work(uint64_t units) {
  for (WorkScope* scope = work_scope_of_thread; scope != nullptr; scope = scope->outer_) {
    scope->units_ = std::min(scope->units_ + std::min(units, kWorkUnitsMax), kWorkUnitsMax);
    if (!scope->is_interrupted_ && scope->units_ >= scope->next_check_) {
      scope->is_interrupted_ = !scope->may_continue_(scope->units_);
      scope->next_check_ = std::min(scope->units_ + WorkScope::kCheckEveryUnits, kWorkUnitsMax);
    }
    if (scope->is_interrupted_) return false;
  }
  return true;
}

}  // namespace weir
