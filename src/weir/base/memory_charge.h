// Lets synchronous work check a memory limit before an allocation that is not proportional to its input, without passing the
// limit down to it.
//
// Invariants:
// - A scope covers synchronous work only and never spans a co_await.
// - Charges accumulate until the scope ends. After one is denied, all later ones are denied.
// - The owner of a scope discards the work after a denied charge, so the caller may return any placeholder.
#pragma once

#include <cstdint>

namespace weir {

class MemoryLimit {
 public:
  // Whether the work may hold `bytes` more than when its scope began.
  virtual bool allows(uint64_t bytes) = 0;

 protected:
  ~MemoryLimit() = default;
};

class ChargeScope {
 public:
  // The limit is consulted once per this many bytes.
  static constexpr uint64_t kCheckEveryBytes = 256 << 10;

  explicit ChargeScope(MemoryLimit& limit);
  ChargeScope(const ChargeScope&) = delete;
  ChargeScope& operator=(const ChargeScope&) = delete;
  ~ChargeScope();

 private:
  friend bool charge_memory(uint64_t bytes, uint64_t count);

  MemoryLimit& limit_;
  ChargeScope* outer_;
  uint64_t charged_ = 0;
  uint64_t allowed_ = kCheckEveryBytes;
  bool is_denied_ = false;
};

// Charges `count` times `bytes` to this thread's innermost scope. Returns false if the caller must not allocate them. Always true
// outside a scope.
[[nodiscard]] bool charge_memory(uint64_t bytes, uint64_t count = 1);

// Whether a charge to this thread's innermost scope was denied.
inline bool is_memory_denied() { return !charge_memory(0); }

}  // namespace weir
