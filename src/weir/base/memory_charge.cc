#include "weir/base/memory_charge.h"

#include <algorithm>

#include "weir/base/work_scope.h"

namespace weir {
namespace {

// Charges saturate here, so that sums of them cannot overflow.
constexpr uint64_t kChargedBytesMax = uint64_t{1} << 50;

constinit thread_local ChargeScope* charge_scope_of_thread = nullptr;

}  // namespace

ChargeScope::ChargeScope(MemoryLimit& limit) : limit_(limit), outer_(charge_scope_of_thread) { charge_scope_of_thread = this; }

ChargeScope::~ChargeScope() { charge_scope_of_thread = outer_; }

bool charge_memory(uint64_t bytes, uint64_t count) {
  if (is_work_interrupted()) return false;
  ChargeScope* const scope = charge_scope_of_thread;
  if (scope == nullptr) return true;
  if (scope->is_denied_) return false;
  uint64_t total = 0;
  if (__builtin_mul_overflow(bytes, count, &total)) total = kChargedBytesMax;
  scope->charged_ = std::min(scope->charged_ + std::min(total, kChargedBytesMax), kChargedBytesMax);
  if (scope->charged_ <= scope->allowed_) return true;
  scope->is_denied_ = !scope->limit_.allows(scope->charged_);
  scope->allowed_ = scope->charged_ + ChargeScope::kCheckEveryBytes;
  return !scope->is_denied_;
}

}  // namespace weir
