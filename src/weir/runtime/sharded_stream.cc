#include "weir/runtime/sharded_stream.h"

#include "weir/base/assert.h"

namespace weir::runtime {
namespace {

// Closes a stream on its shard, and destroys it there if this is the last reference. Nobody waits for it.
class CloseMessage final : public ShardMessage {
 public:
  static void post(Shard& shard, std::shared_ptr<Stream> stream) { shard.post(*new CloseMessage(std::move(stream))); }

 private:
  explicit CloseMessage(std::shared_ptr<Stream> stream) : stream_(std::move(stream)) {}
  void deliver() noexcept override {
    stream_->close();
    delete this;
  }
  void discard() noexcept override { delete this; }

  std::shared_ptr<Stream> stream_;
};

}  // namespace

ShardedStream::ShardedStream(ShardPool* pool, std::unique_ptr<Stream> underlying)
    : pool_(pool),
      underlying_(std::move(underlying)),
      movable_(pool == nullptr ? nullptr : dynamic_cast<MovableStream*>(underlying_.get())) {
  traffic_.is_encrypted = underlying_->is_encrypted();
}

ShardedStream::~ShardedStream() {
  if (shard_ != kControlShard) CloseMessage::post(pool_->shard(shard_), std::move(underlying_));
}

void ShardedStream::close() {
  if (!std::exchange(is_closed_, true) && !is_moving_) close_underlying();
}

void ShardedStream::close_underlying() {
  if (shard_ == kControlShard) return underlying_->close();
  CloseMessage::post(pool_->shard(shard_), underlying_);
}

// A stream that is busy keeps its destination, and moves at a later read.
bool ShardedStream::should_move() {
  if (movable_ == nullptr || is_closed_) return false;
  destination_ = pool_->place_stream(destination_, traffic_);
  return destination_ != shard_ && pending_ == 0;
}

Task<void> ShardedStream::move() {
  WEIR_ASSERT(pending_ == 0 && !is_moving_ && destination_ != shard_, pending_, destination_, shard_);
  Shard& control = pool_->shard(kControlShard);
  Shard& destination = pool_->shard(destination_);
  is_moving_ = true;
  const auto detach = [this] { return movable_->detach(); };
  const auto attach = [this, &destination] { movable_->attach(destination.executor()); };
  bool is_detached = false;
  if (shard_ == kControlShard) {
    is_detached = detach();
  } else {
    is_detached = co_await call(control, pool_->shard(shard_), detach);
  }
  if (is_detached) {
    shard_ = destination_;
    if (shard_ == kControlShard) {
      attach();
    } else {
      co_await call(control, destination, attach);
    }
  }
  is_moving_ = false;
  if (is_closed_) close_underlying();
  moved_.notify_all();
}

Task<Result<size_t>> ShardedStream::read_some(MutableBytes into, size_t worth_waking) {
  if (should_move()) co_await move();
  const Result<size_t> read = co_await run([=](Stream& stream) { return stream.read_some(into, worth_waking); });
  count(read.value_or(0));
  co_return read;
}

Task<Result<void>> ShardedStream::readable() {
  return run([](Stream& stream) { return stream.readable(); });
}

Task<Result<void>> ShardedStream::write_all(std::span<const ByteView> parts, bool more_follows) {
  size_t bytes = 0;
  for (const ByteView part : parts) bytes += part.size();
  count(bytes);
  return run([=](Stream& stream) { return stream.write_all(parts, more_follows); });
}

Task<Result<void>> ShardedStream::write_file(const FileRange& range) {
  count(range.size);
  return run([&range](Stream& stream) { return stream.write_file(range); });
}

Task<Result<std::unique_ptr<Stream>>> ShardedNetwork::connect(Endpoint to, Deadline deadline) {
  WEIR_CO_TRY(std::unique_ptr<Stream> stream, co_await underlying_.connect(std::move(to), deadline));
  if (pool_ == nullptr) co_return stream;
  co_return std::make_unique<ShardedStream>(pool_, std::move(stream));
}

}  // namespace weir::runtime
