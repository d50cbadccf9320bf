// The shards of a broker. Shard 0, the control shard, owns all broker state. The others run only work that touches the bytes of
// records: socket I/O, TLS, parsing, batch validation and file writes (docs/decisions/0059-shards.md).
//
// Owner: the process, or a simulated node. The pool outlives the streams that use it.
//
// Shard: all calls run on the control shard.
#pragma once

#include <cstddef>
#include <cstdint>

#include "weir/base/time.h"
#include "weir/runtime/shard.h"

namespace weir::runtime {

inline constexpr size_t kControlShard = 0;

// What a stream has transferred since its shard was last chosen.
struct StreamTraffic {
  uint64_t bytes = 0;
  uint64_t operations = 0;
  bool is_encrypted = false;
  MonoTime since;
};

class ShardPool {
 public:
  ShardPool() = default;
  ShardPool(const ShardPool&) = delete;
  ShardPool& operator=(const ShardPool&) = delete;
  virtual ~ShardPool() = default;

  virtual size_t size() const = 0;
  virtual Shard& shard(size_t index) = 0;
  // Returns the shard on which a stream should continue. Resets `traffic` if it has taken it into account.
  virtual size_t place_stream(size_t current, StreamTraffic& traffic) = 0;
  // Returns the shard for a file write of `bytes`, or for a computation that takes about as long.
  virtual size_t place_work(size_t bytes) = 0;
  // The CPU time of the shard's thread; zero in a simulation.
  virtual Duration cpu_time(size_t index) const = 0;
  // Ends the other shards, wherever they are. Messages that have not been delivered, and later ones, are discarded.
  virtual void stop() = 0;
};

}  // namespace weir::runtime
