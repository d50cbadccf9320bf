// ShardedStream and file writes on real threads. CI also runs these tests under ThreadSanitizer.
#include "weir/runtime/real/shard_pool.h"

#include <filesystem>
#include <set>
#include <thread>

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/runtime/cached_file.h"
#include "weir/runtime/real/process.h"
#include "weir/runtime/sharded_stream.h"

namespace weir::runtime {
namespace {

// Real shards on which every read goes to the next one.
class RotatingPool final : public ShardPool {
 public:
  explicit RotatingPool(ShardPool& real) : real_(real) {}
  size_t size() const override { return real_.size(); }
  Shard& shard(size_t index) override { return real_.shard(index); }
  size_t place_stream(size_t current, StreamTraffic& /*traffic*/) override { return (current + 1) % size(); }
  size_t place_work(size_t bytes) override { return real_.place_work(bytes); }
  Duration cpu_time(size_t index) const override { return real_.cpu_time(index); }
  void stop() override { real_.stop(); }

 private:
  ShardPool& real_;
};

struct ShardedPair {
  std::unique_ptr<ShardedStream> near;
  std::unique_ptr<Stream> far;
};

Task<ShardedPair> connect_sharded_pair(Environment& env, ShardPool& pool) {
  const auto listener = co_await env.network.listen({"127.0.0.1", 0});
  WEIR_ASSERT(listener.has_value());
  auto far = co_await env.network.connect((*listener)->local(), Deadline::never());
  auto near = co_await (*listener)->accept();
  WEIR_ASSERT(far && near);
  co_return ShardedPair{std::make_unique<ShardedStream>(&pool, std::move(*near)), std::move(*far)};
}

Bytes seeded_bytes(size_t size) {
  Bytes bytes(size);
  Prng prng(size);
  for (std::byte& byte : bytes) byte = static_cast<std::byte>(prng.next());
  return bytes;
}

Task<void> send_whole(Stream* stream, ByteView bytes) { EXPECT_TRUE(co_await stream->write_all({&bytes, 1})); }

Task<void> receive_until_end(Stream* stream, Bytes* received) {
  Bytes chunk(30'000);
  for (;;) {
    const Result<size_t> count = co_await stream->read_some(chunk);
    if (!count || *count == 0) co_return;
    received->insert(received->end(), chunk.begin(), chunk.begin() + static_cast<ptrdiff_t>(*count));
  }
}

class ShardPoolTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(dir_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(dir_); }

  std::string dir_ = testing::TempDir() + "weir-shards-XXXXXX";
  RealProcess process_;
  ShardPool& real_ = process_.make_shard_pool(3, 0);
  RotatingPool pool_{real_};
};

// Property: a stream that moves at every read loses and reorders nothing, and really runs on every thread. Fails if data that
// arrives during a move wakes nobody: the test then hangs.
TEST_F(ShardPoolTest, a_moving_stream_keeps_its_bytes) {
  const auto echo = [](Environment& env, ShardPool* pool) -> Task<int> {
    const ShardedPair pair = co_await connect_sharded_pair(env, *pool);
    const Bytes sent = seeded_bytes(3 << 20);
    Bytes echoed;
    TaskGroup peer(env.executor);
    peer.spawn(&send_whole, pair.far.get(), ByteView(sent));
    peer.spawn(&receive_until_end, pair.far.get(), &echoed);
    std::set<std::thread::id> threads;
    Bytes chunk(10'000);
    for (size_t done = 0; done < sent.size();) {
      const size_t count = (co_await pair.near->read_some(chunk)).value();
      threads.insert(co_await pair.near->run([](Stream&) -> Task<std::thread::id> { co_return std::this_thread::get_id(); }));
      co_await send_whole(pair.near.get(), ByteView(chunk).first(count));
      done += count;
    }
    pair.near->close();
    (void)co_await peer.join();
    EXPECT_TRUE(equal(echoed, sent));
    co_return static_cast<int>(threads.size());
  };
  EXPECT_EQ(process_.run(echo, &pool_), 3);
}

// Property: close() ends a pending read and reaches the peer, before, during and after a move. Fails by hanging.
TEST_F(ShardPoolTest, close_ends_a_read_at_any_step) {
  const auto close_at_each_step = [](Environment& env, ShardPool* pool) -> Task<int> {
    for (int round = 0; round < 300; ++round) {
      ShardedPair pair = co_await connect_sharded_pair(env, *pool);
      Bytes received;
      TaskGroup reader(env.executor);
      reader.spawn(&receive_until_end, pair.near.get(), &received);
      for (int step = 0; step < round % 30; ++step) {
        if (step % 7 == 6) co_await send_whole(pair.far.get(), as_bytes("x"));
        co_await yield(env.executor);
      }
      pair.near->close();
      (void)co_await reader.join();
      pair.near.reset();
      co_await receive_until_end(pair.far.get(), &received);
    }
    co_return 0;
  };
  EXPECT_EQ(process_.run(close_at_each_step, &pool_), 0);
}

// Property: messages arrive in the order sent, whether or not they are batched, and also across a change. Fails if a message
// overtakes a batch, or by hanging if a batch is not posted.
TEST_F(ShardPoolTest, batched_messages_keep_their_order) {
  const auto count_in_order = [](Environment& env, ShardPool* pool) -> Task<int> {
    const auto send = [](ShardPool* pool, int number, int* next) -> Task<void> {
      for (size_t shard = 0; shard < 2; ++shard)
        dynamic_cast<RealLoop&>(pool->shard(shard).executor()).set_batches_messages(number % 100 >= 10);
      co_await call(pool->shard(kControlShard), pool->shard(1), [=] { *next += *next == number ? 1 : 0; });
    };
    int next = 0;
    TaskGroup senders(env.executor);
    for (int number = 0; number < 1000; ++number) senders.spawn(send, pool, number, &next);
    (void)co_await senders.join();
    co_return next;
  };
  EXPECT_EQ(process_.run(count_in_order, &pool_), 1000);
}

// Property: a file that several shards have written is sent whole by another shard, also from outside the page cache and after
// its removal. Fails under ThreadSanitizer if a cold read resumes on the shard that opened the file.
TEST_F(ShardPoolTest, another_shard_writes_and_sends_a_file) {
  const auto send_file = [](Environment& env, ShardPool* pool, std::string path) -> Task<int> {
    const Bytes content = seeded_bytes(4 << 20);
    const std::shared_ptr<File> file = (co_await env.disk.open(path, OpenMode::kCreate)).value();
    constexpr size_t kWrite = 64 << 10;
    for (size_t at = 0; at < content.size(); at += kWrite) {
      const ByteView part = ByteView(content).subspan(at, kWrite);
      EXPECT_TRUE(co_await file->write_at(at, {&part, 1}));
    }
    EXPECT_GT(pool->cpu_time(1), 0ns);
    EXPECT_GT(pool->cpu_time(2), 0ns);
    EXPECT_TRUE(co_await file->sync_data());
    dynamic_cast<CachedFile&>(*file).leave_cache();
    EXPECT_TRUE(co_await env.disk.remove(path));

    const ShardedPair pair = co_await connect_sharded_pair(env, *pool);
    EXPECT_TRUE(pair.near->should_move());
    co_await pair.near->move();
    Bytes received;
    TaskGroup peer(env.executor);
    peer.spawn(&receive_until_end, pair.far.get(), &received);
    const FileRange range{file, 0, content.size()};
    EXPECT_TRUE(co_await pair.near->write_file(range));
    pair.near->close();
    (void)co_await peer.join();
    EXPECT_TRUE(equal(received, content));
    co_return static_cast<int>(pair.near->shard());
  };
  EXPECT_EQ(process_.run(send_file, &pool_, dir_ + "/segment"), 1);
}

}  // namespace
}  // namespace weir::runtime
