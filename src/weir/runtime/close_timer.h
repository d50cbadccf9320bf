// A timer that closes a stream, which fails the stream's pending reads and writes. It puts a deadline on a whole exchange.
//
// Owner: the coroutine that uses the stream. The stream outlives the timer. Destroying the timer disarms it.
//
// Shard: that of the stream.
#pragma once

#include "weir/runtime/executor.h"
#include "weir/runtime/network.h"

namespace weir::runtime {

struct CloseTimer final : Timer {
  explicit CloseTimer(Stream& stream) : stream(stream) {}
  void on_fire() override {
    has_fired = true;
    stream.close();
  }

  Stream& stream;
  bool has_fired = false;
};

}  // namespace weir::runtime
