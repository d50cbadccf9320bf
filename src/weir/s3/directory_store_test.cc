// The directory store on a simulated disk.
#include <gtest/gtest.h>

#include "weir/runtime/sim/world.h"
#include "weir/runtime/task_group.h"
#include "weir/s3/object_store.h"

namespace weir::s3 {
namespace {

using Names = std::vector<std::string>;

struct ThreePieces final : ObjectSource {
  void rewind() override { count = 0; }
  Task<Result<SharedBytes>> next() override {
    if (++count <= 3) co_return SharedBytes::copy_of(as_bytes(std::to_string(count)));
    if (fails) co_return fail(ErrorCode::kCancelled);
    co_return SharedBytes();
  }

  int count = 0;
  bool fails = false;
};

struct SimulatedStore {
  explicit SimulatedStore(uint64_t seed) : world(seed) {}

  template <typename T>
  T run(Task<T> task) {
    return world.run(node, std::move(task));
  }
  Names names(const char* directory) { return run(store->list(directory, "")).value(); }

  runtime::SimWorld world;
  runtime::SimNode& node = world.add_node("writer");
  std::unique_ptr<ObjectStore> store = make_directory_store(node.environment(), "/tier");
};

constexpr int kCounterEnd = 12;

// Uploads the object N, then advances a counter from N. `acknowledged` counts the successes.
Task<Result<void>> advance_counter(runtime::Environment env, int* acknowledged) {
  const std::unique_ptr<ObjectStore> store = make_directory_store(env, "/tier");
  for (;;) {
    const int least = *acknowledged;
    const Result<VersionedObject> found = co_await store->get_versioned("c/t/counter");
    const int number = found ? std::stoi(found->content) : 0;
    EXPECT_GE(number, least);
    if (number == kCounterEnd) co_return Result<void>();
    ThreePieces source;
    WEIR_CO_CHECK(co_await store->upload("c/t/0/" + std::to_string(number), source));
    const std::string version = found ? found->version : "";
    const Result<std::string> written = co_await store->replace("c/t/counter", std::to_string(number + 1), version);
    if (!written && written.error().code() != ErrorCode::kAlreadyExists) co_return fail(written.error());
    if (written) ++*acknowledged;
  }
}

Task<void> advance_without_error(runtime::Environment env, int* acknowledged) {
  const Result<void> done = co_await advance_counter(env, acknowledged);
  EXPECT_TRUE(done.has_value()) << done.error().message();
}

Task<Result<void>> advance_concurrently(runtime::Environment env, int* acknowledged) {
  runtime::TaskGroup writers(env.executor);
  for (int i = 0; i < 3; ++i) writers.spawn(&advance_without_error, env, acknowledged);
  co_return co_await writers.join();
}

// Property: acknowledged writes survive power failures, and unfinished ones can be listed and removed. Fails if a sync were
// missing, or an empty directory stayed.
TEST(DirectoryStore, power_failures) {
  size_t unfinished = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    SimulatedStore sim(seed);
    Prng times = sim.world.stream("test", "power failures");
    int acknowledged = 0;
    while (!sim.world.try_run(sim.node, advance_counter(sim.node.environment(), &acknowledged), 1us * (times.next() % 20'000)))
      sim.world.power_cycle(sim.node);
    sim.world.power_cycle(sim.node);
    sim.store = make_directory_store(sim.node.environment(), "/tier");
    EXPECT_EQ(sim.run(sim.store->get("c/t/counter")).value(), std::to_string(kCounterEnd));
    for (int i = 0; i < kCounterEnd; ++i)
      EXPECT_EQ(sim.run(sim.store->get_range("c/t/0/" + std::to_string(i), 1, 9)).value(), "23");
    unfinished += sim.names("c/t/0/").size() - kCounterEnd;
    for (const char* directory : {"c/t/0/", "c/t/"})
      for (const std::string& name : sim.names(directory)) EXPECT_TRUE(sim.run(sim.store->remove(directory + name)).has_value());
    EXPECT_EQ(sim.names("c/"), Names());
  }
  EXPECT_GT(unfinished, 0U);
}

// Property: one writer succeeds for each version. Fails if another could write between the comparison and the rename.
TEST(DirectoryStore, competing_writers) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SimulatedStore sim(seed);
    int acknowledged = 0;
    ASSERT_TRUE(sim.run(advance_concurrently(sim.node.environment(), &acknowledged)).has_value());
    EXPECT_EQ(acknowledged, kCounterEnd);
    EXPECT_EQ(sim.names("c/t/"), (Names{"0", "counter"}));
  }
}

// Property: a failed write leaves nothing, and a lost directory is an outage. Fails if it were taken for an empty store.
TEST(DirectoryStore, failures) {
  SimulatedStore sim(1);
  ASSERT_TRUE(sim.run(sim.store->probe("probe")).has_value());
  ThreePieces source;
  source.fails = true;
  EXPECT_EQ(sim.run(sim.store->upload("a", source)).error().code(), ErrorCode::kCancelled);
  EXPECT_EQ(sim.run(sim.store->replace("a", "x", "old")).error().code(), ErrorCode::kAlreadyExists);
  EXPECT_EQ(sim.run(sim.store->get_versioned("a")).error().code(), ErrorCode::kNotFound);
  EXPECT_EQ(sim.names(""), Names());
  ASSERT_TRUE(sim.run(sim.node.disk().remove_all("/tier")).has_value());
  EXPECT_EQ(sim.run(sim.store->replace("a", "x", "")).error().code(), ErrorCode::kUnavailable);
  EXPECT_EQ(sim.run(sim.store->get_versioned("a")).error().code(), ErrorCode::kUnavailable);
}

}  // namespace
}  // namespace weir::s3
