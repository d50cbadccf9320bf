// Lets the owner of synchronous work interrupt it, without passing a stop token down to it. Code whose time is not small and
// fixed charges its work, in units of roughly one nanosecond. The units depend only on the input, never on a clock.
//
// Invariants:
// - A scope covers synchronous work only and never spans a co_await.
// - A charge counts in all scopes of the thread. Once one is interrupted, all later charges are denied, and so are those of
//   memory_charge.h.
// - The owner of an interrupted scope discards the work, so the caller may return any valid placeholder. It must not cache it.
#pragma once

#include <cstdint>

#include "weir/base/function_ref.h"

namespace weir {

class WorkScope {
 public:
  // `may_continue` is called once per this many units, with their total.
  static constexpr uint64_t kCheckEveryUnits = 100'000;

  // The callable outlives the scope.
  explicit WorkScope(FunctionRef<bool(uint64_t units)> may_continue);
  WorkScope(const WorkScope&) = delete;
  WorkScope& operator=(const WorkScope&) = delete;
  ~WorkScope();

  bool is_interrupted() const { return is_interrupted_; }

 private:
  friend bool charge_work(uint64_t units);

  FunctionRef<bool(uint64_t)> may_continue_;
  WorkScope* outer_;
  // Mutable, because a scope is usually a constant that charge_work() reaches through the thread.
  mutable uint64_t units_ = 0;
  mutable uint64_t next_check_ = kCheckEveryUnits;
  mutable bool is_interrupted_ = false;
};

// Returns false if the caller must stop. Work that cannot be divided is charged before it starts. Always true outside a scope.
[[nodiscard]] bool charge_work(uint64_t units);

inline bool is_work_interrupted() { return !charge_work(0); }

}  // namespace weir
