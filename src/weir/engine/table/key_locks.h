// Lets the statements of one process change a row one after another, in the order of their arrival. The leader of the partition
// would let only one of them succeed, and the others would have to start again.
//
// Owner: TableWriter, for one topic. Keys are given as their hashes.
#pragma once

#include <array>
#include <span>
#include <unordered_map>

#include "weir/client/producer.h"
#include "weir/runtime/semaphore.h"
#include "weir/streams/source/topic_progress.h"

namespace weir::engine {

class KeyLocks {
 public:
  // `keys` are ascending, which prevents deadlocks. Locks all or none. Errors: kCancelled.
  runtime::Task<Result<void>> acquire(runtime::Executor* executor, std::span<const size_t> keys, runtime::StopToken stop);
  void release(std::span<const size_t> keys);

  void note_write(size_t key, client::Stored stored) { writes_[key % writes_.size()] = {key, stored}; }
  // Whether the key is known to have a record at or after `ends`. Only some recent records are known.
  bool has_write_after(size_t key, const streams::EndOffsets& ends) const;

 private:
  static constexpr size_t kKnownWritesMax = 128;

  struct Lock {
    runtime::Semaphore turn{1};
    size_t users = 0;  // its holder, and those that wait
  };
  struct KeyWrite {
    size_t key = 0;
    client::Stored stored = {};
  };

  std::unordered_map<size_t, Lock> locks_;
  std::array<KeyWrite, kKnownWritesMax> writes_;
};

}  // namespace weir::engine
