#include "weir/engine/table/key_locks.h"

namespace weir::engine {

runtime::Task<Result<void>> KeyLocks::acquire(runtime::Executor* executor, std::span<const size_t> keys,
                                              runtime::StopToken stop) {
  for (size_t i = 0; i < keys.size(); ++i) {
    WEIR_ASSERT(i == 0 || keys[i - 1] < keys[i], i);
    Lock& lock = locks_[keys[i]];
    ++lock.users;
    if (lock.turn.try_acquire()) continue;
    const Result<void> acquired = co_await lock.turn.acquire(*executor, 1, Deadline::never(), stop);
    if (acquired) continue;
    if (--lock.users == 0) locks_.erase(keys[i]);
    release(keys.first(i));
    co_return acquired;
  }
  co_return Result<void>();
}

void KeyLocks::release(std::span<const size_t> keys) {
  for (const size_t key : keys) {
    const auto lock = locks_.find(key);
    WEIR_ASSERT(lock != locks_.end(), key);
    lock->second.turn.release();
    if (--lock->second.users == 0) locks_.erase(lock);
  }
}

bool KeyLocks::has_write_after(size_t key, const streams::EndOffsets& ends) const {
  const KeyWrite& write = writes_[key % writes_.size()];
  return write.key == key && write.stored.offset >= streams::end_offset_of(ends, write.stored.partition);
}

}  // namespace weir::engine
