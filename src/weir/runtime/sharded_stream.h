// A stream that is used on the control shard while its I/O runs on whichever shard the pool chooses.
//
// Owner: a connection, on the control shard. As with any Stream, pending operations must end before it is destroyed.
//
// Invariants:
// - The underlying stream is used only on its current shard, and closed and destroyed there.
// - It moves only at the start of a read, and only if no other operation is pending.
#pragma once

#include <memory>
#include <type_traits>
#include <utility>

#include "weir/runtime/movable_stream.h"
#include "weir/runtime/network.h"
#include "weir/runtime/shard_pool.h"
#include "weir/runtime/wait_queue.h"

namespace weir::runtime {

class ShardedStream final : public Stream {
 public:
  // Without a pool, the stream stays on the caller's shard.
  ShardedStream(ShardPool* pool, std::unique_ptr<Stream> underlying);
  ShardedStream(const ShardedStream&) = delete;
  ShardedStream& operator=(const ShardedStream&) = delete;
  ~ShardedStream() override;

  Task<Result<size_t>> read_some(MutableBytes into, size_t worth_waking = 1) override;
  Task<Result<void>> readable() override;
  Task<Result<void>> write_all(std::span<const ByteView> parts, bool more_follows = false) override;
  Task<Result<void>> write_file(const FileRange& range) override;
  void close() override;
  const Endpoint& peer() const override { return underlying_->peer(); }
  const Endpoint& local() const override { return underlying_->local(); }
  bool is_encrypted() const override { return underlying_->is_encrypted(); }
  ByteView peer_certificate() const override { return underlying_->peer_certificate(); }
  ByteView channel_binding() const override { return underlying_->channel_binding(); }

  // Runs `operation(underlying stream)`, which returns a Task, on the stream's shard. Several steps thus cost one message each
  // way. Until it ends, the control shard must leave alone whatever the operation touches.
  template <typename Operation>
  std::invoke_result_t<Operation&, Stream&> run(Operation operation) {
    while (is_moving_) (void)co_await moved_.wait(pool_->shard(kControlShard).executor());
    const Pending pending(*this);
    if (shard_ == kControlShard) co_return co_await operation(*underlying_);
    co_return co_await call(pool_->shard(kControlShard), pool_->shard(shard_), [&] { return operation(*underlying_); });
  }
  // A caller of run() reports the bytes of each operation, and before each read moves the stream if it should move.
  void count(size_t bytes) {
    traffic_.bytes += bytes;
    ++traffic_.operations;
  }
  bool should_move();
  Task<void> move();

  size_t shard() const { return shard_; }

 private:
  class Pending {
   public:
    explicit Pending(ShardedStream& stream) : stream_(stream) { ++stream_.pending_; }
    Pending(const Pending&) = delete;
    Pending& operator=(const Pending&) = delete;
    ~Pending() { --stream_.pending_; }

   private:
    ShardedStream& stream_;
  };

  void close_underlying();

  ShardPool* pool_;
  std::shared_ptr<Stream> underlying_;  // shared with the messages that close and destroy it
  MovableStream* movable_;              // null if the stream never moves
  size_t shard_ = kControlShard;
  size_t destination_ = kControlShard;
  int pending_ = 0;
  bool is_moving_ = false;
  bool is_closed_ = false;
  StreamTraffic traffic_;
  WaitQueue moved_;
};

// A Network whose outgoing connections are ShardedStreams. `underlying` and `pool` outlive it; `pool` may be null.
class ShardedNetwork final : public Network {
 public:
  ShardedNetwork(Network& underlying, ShardPool* pool) : underlying_(underlying), pool_(pool) {}

  Task<Result<std::unique_ptr<Listener>>> listen(Endpoint at) override { return underlying_.listen(std::move(at)); }
  Task<Result<Endpoint>> probe(Endpoint at) override { return underlying_.probe(std::move(at)); }
  Task<Result<std::unique_ptr<Stream>>> connect(Endpoint to, Deadline deadline) override;

 private:
  Network& underlying_;
  ShardPool* pool_;
};

}  // namespace weir::runtime
