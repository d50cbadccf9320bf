#include "weir/runtime/sim/shard_pool.h"

#include <utility>

#include "weir/runtime/sim/core.h"

namespace weir::runtime {
namespace {

constexpr Duration kMessageDelayMin = 1us;
constexpr Duration kMessageDelayMean = 30us;
// Now and then a shard is descheduled.
constexpr unsigned kLongDelayPercent = 1;
constexpr Duration kLongDelayMean = 1ms;

}  // namespace

class SimShardPool::Mailbox final : public Shard, private Timer {
 public:
  Mailbox(SimShardPool& pool, Executor& executor, size_t index)
      : pool_(pool), loop_(executor), id_(static_cast<int32_t>(index)), calls_(executor) {}

  ShardId id() const override { return id_; }
  Executor& executor() override { return loop_; }
  TaskGroup& calls() override { return calls_; }
  void post(ShardMessage& message) override {
    if (is_stopped_) return message.discard();
    ++pool_.messages_;
    queue_.push_back(&message);
    if (is_armed()) return;
    const Duration mean = pool_.prng_.chance(kLongDelayPercent) ? kLongDelayMean : kMessageDelayMean;
    loop_.arm(*this, loop_.now() + sample_delay(pool_.prng_, kMessageDelayMin, mean));
  }
  void stop() {
    is_stopped_ = true;
    disarm();
    calls_.abandon();
    for (ShardMessage* const message : std::exchange(queue_, {})) message->discard();
  }

 private:
  void on_fire() override {
    for (ShardMessage* const message : std::exchange(queue_, {})) message->deliver();
  }

  SimShardPool& pool_;
  Executor& loop_;
  ShardId id_;
  TaskGroup calls_;
  std::vector<ShardMessage*> queue_;
  bool is_stopped_ = false;
};

SimShardPool::SimShardPool(Executor& executor, size_t size, uint64_t seed) : prng_(seed) {
  for (size_t i = 0; i < size; ++i) shards_.push_back(std::make_unique<Mailbox>(*this, executor, i));
}

SimShardPool::~SimShardPool() { SimShardPool::stop(); }

std::unique_ptr<SimShardPool> SimShardPool::by_seed(Environment& environment) {
  Prng prng(environment.random.word());
  if (prng.below(3) == 0) return nullptr;
  const size_t shards = 2 + prng.below(3);
  return std::make_unique<SimShardPool>(environment.executor, shards, prng.next());
}

Shard& SimShardPool::shard(size_t index) { return *shards_.at(index); }

size_t SimShardPool::place_stream(size_t current, StreamTraffic& /*traffic*/) {
  return prng_.chance(move_percent_) ? prng_.below(shards_.size()) : current;
}

void SimShardPool::stop() {
  for (const auto& shard : shards_) shard->stop();
}

}  // namespace weir::runtime
