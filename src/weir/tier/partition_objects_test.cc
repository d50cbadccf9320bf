// Several leaders of one partition, of which only the last is current, on a store that fails and delays requests.
#include "weir/tier/partition_objects.h"

#include <map>

#include <gtest/gtest.h>

#include "weir/runtime/sim/world.h"
#include "weir/runtime/task_group.h"

namespace weir::tier {
namespace {

// A request can fail before or after it takes effect. Checks the stored manifest after every change.
class UnreliableStore final : public s3::ObjectStore {
 public:
  explicit UnreliableStore(runtime::Environment& env) : env_(env) {}

  Task<Result<s3::VersionedObject>> get_versioned(std::string key) override {
    WEIR_CO_CHECK(co_await travel());
    if (!objects.contains(key)) co_return fail(ErrorCode::kNotFound);
    const std::string content = objects[key];
    WEIR_CO_CHECK(co_await travel());
    co_return s3::VersionedObject{content, content};
  }
  Task<Result<std::string>> replace(std::string key, std::string content, std::string version) override {
    WEIR_CO_CHECK(co_await travel());
    if (checks_versions && objects[key] != version) co_return fail(ErrorCode::kAlreadyExists);
    objects[key] = content;
    const Manifest before = std::exchange(manifest, *Manifest::decode(content));
    if (manifest.end() < before.end() || manifest.start < before.start || manifest.leader_epoch < before.leader_epoch)
      ++violations;
    check_objects();
    WEIR_CO_CHECK(co_await travel());
    co_return content;
  }
  Task<Result<void>> upload(std::string key, s3::ObjectSource& /*source*/) override {
    WEIR_CO_CHECK(co_await travel());
    objects[key] = "batches";
    co_return co_await travel();
  }
  Task<Result<void>> remove(std::string key) override {
    WEIR_CO_CHECK(co_await travel());
    objects.erase(key);
    check_objects();
    co_return co_await travel();
  }
  Task<Result<std::vector<std::string>>> list(std::string /*directory*/, std::string /*prefix*/) override {
    WEIR_CO_CHECK(co_await travel());
    std::vector<std::string> names;
    for (const auto& object : objects) names.push_back(object.first);
    WEIR_CO_CHECK(co_await travel());
    co_return names;
  }

  std::string location() const override { return "memory"; }
  Task<Result<std::string>> get(std::string) override { std::abort(); }
  Task<Result<std::string>> get_range(std::string, int64_t, int64_t) override { std::abort(); }
  Task<Result<SharedBytes>> read(std::string, int64_t, int64_t) override { std::abort(); }
  Task<Result<void>> prepare() override { std::abort(); }
  Task<Result<void>> put(std::string, std::string) override { std::abort(); }
  Task<Result<void>> create(std::string, std::string) override { std::abort(); }

  std::map<std::string, std::string> objects;
  Manifest manifest;
  bool checks_versions = true;
  bool has_failures = true;
  int violations = 0;

 private:
  Task<Result<void>> travel() {
    const uint64_t dice = env_.random.word() % 30;
    (void)co_await runtime::sleep_until(env_.executor,
                                        env_.executor.now() + (dice == 1 ? 600ms : std::chrono::milliseconds(dice)));
    co_return has_failures&& dice == 0 ? Result<void>(fail(ErrorCode::kUnavailable)) : Result<void>();
  }
  void check_objects() {
    for (const RemoteSegment& segment : manifest.segments) violations += objects.contains(segment.name()) ? 0 : 1;
  }

  runtime::Environment& env_;
};

struct EmptySource final : s3::ObjectSource {
  void rewind() override {}
  Task<Result<SharedBytes>> next() override { co_return SharedBytes(); }
};

Task<Result<void>> lead_once(Bucket& bucket, PartitionObjects& objects, LeaderEpoch epoch) {
  if (objects.manifest() == nullptr) {
    WEIR_CO_TRY(const std::optional<Manifest> stored, co_await objects.load());
    WEIR_CO_CHECK(co_await objects.claim(stored.value_or(Manifest()), epoch));
    WEIR_CO_CHECK(co_await objects.find_orphans());
  }
  Manifest manifest = *objects.manifest();
  const RemoteSegment segment{manifest.end(), manifest.end() + 10, 1, 1, 0, manifest.term, bucket.env.random.word()};
  EmptySource source;
  WEIR_CO_CHECK(co_await objects.upload(segment, source));
  manifest.append(segment, {});
  if (segment.random % 3 == 0) manifest.advance_start(std::min(manifest.start + 15, segment.base));
  WEIR_CO_CHECK(co_await objects.commit(std::move(manifest)));
  co_return co_await objects.delete_some_garbage();
}

Task<void> keep_leading(Bucket* bucket, int32_t epoch) {
  (void)co_await runtime::sleep_until(bucket->env.executor, bucket->env.executor.now() + epoch * 300ms);
  PartitionObjects objects(*bucket, "");
  for (int i = 0; i < 5; ++i) (void)co_await lead_once(*bucket, objects, LeaderEpoch(epoch));
}

Task<int> count_violations(runtime::Environment env, bool checks_versions) {
  constexpr int32_t kLeaders = 4;
  UnreliableStore store(env);
  store.checks_versions = checks_versions;
  Bucket bucket(env, &store);
  runtime::TaskGroup leaders(env.executor);
  for (int32_t epoch = 0; epoch < kLeaders; ++epoch) leaders.spawn(&keep_leading, &bucket, epoch);
  EXPECT_TRUE(co_await leaders.join());
  store.has_failures = false;
  PartitionObjects last(bucket, "");
  EXPECT_TRUE(co_await lead_once(bucket, last, LeaderEpoch(kLeaders)));
  co_return store.violations + (store.objects.size() == store.manifest.segments.size() + 1 ? 0 : 1);
}

int run_leaders(uint64_t seed, bool checks_versions) {
  runtime::SimWorld world(seed);
  runtime::SimNode& node = world.add_node("brokers");
  return world.run(node, count_violations(node.environment(), checks_versions));
}

// Property: the manifest never goes back and lists only existing objects, and the last leader leaves no orphan.
TEST(PartitionObjects, former_leaders_lose_nothing) {
  for (uint64_t seed = 1; seed <= 1000; ++seed) ASSERT_EQ(run_leaders(seed, true), 0) << seed;
}

TEST(PartitionObjects, needs_conditional_writes) { EXPECT_GT(run_leaders(1, false) + run_leaders(2, false), 0); }

}  // namespace
}  // namespace weir::tier
