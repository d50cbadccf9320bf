#include "weir/tier/tier_manager.h"

#include "weir/base/metric_text.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/topic_config.h"
#include "weir/replication/mirror_truncation.h"
#include "weir/tier/cluster/generation.h"
#include "weir/tier/tiered_partition.h"

namespace weir::tier {
namespace {

constexpr int64_t kUploadMemory = Bucket::kUploadsMax * 2 * kBlockBytes;
constexpr Duration kMaintenanceInterval = 1s;
constexpr Duration kBucketCloseTimeout = 1s;
constexpr int64_t kSameAsTotalRetention = -2;

TierConfig tier_config_of(const metadata::ConfigContext& context, const replication::Partition& partition, bool is_read_only) {
  const metadata::ConfigMap& overrides = context.image.topic_config(partition.name().topic);
  const auto number = [&](std::string_view name) { return metadata::effective_topic_number(context, overrides, name); };
  const auto interval = [&](std::string_view name) {
    return storage::duration_of_ms(metadata::effective_broker_number(context, name));
  };
  TierConfig config;
  if (number("remote.storage.enable") == 0)
    config.mode = number("remote.log.delete.on.disable") != 0 ? TierMode::kDelete : TierMode::kExpire;
  else if (is_read_only || number("remote.log.copy.disable") != 0)
    config.mode = TierMode::kKeep;
  const auto local = [&](std::string_view name, int64_t total) {
    return config.mode != TierMode::kCopy || number(name) == kSameAsTotalRetention ? total : number(name);
  };
  config.local_retention_ms = local("local.retention.ms", partition.log().options().retention_ms);
  config.local_retention_bytes = local("local.retention.bytes", partition.log().options().retention_bytes);
  // A change of the broker's defaults can leave a lag above the local retention.
  const auto lag = [&](std::string_view name, int64_t retention) {
    return number(name) < 0 || (retention >= 0 && retention < number(name)) ? retention : number(name);
  };
  config.copy_lag_ms = lag("remote.copy.lag.ms", config.local_retention_ms);
  config.copy_lag_bytes = lag("remote.copy.lag.bytes", config.local_retention_bytes);
  config.roll_interval = interval("weir.tier.roll.ms");
  config.task_interval = interval("remote.log.manager.task.interval.ms");
  if (const MirrorTopic* mirror = partition.mirror())
    config.truncation = replication::mirror_truncation_of(context.image, *mirror, partition.id());
  return config;
}

}  // namespace

TierManager::TierManager(TierServices services, replication::PartitionManager& partitions, std::unique_ptr<s3::ObjectStore> store)
    : services_(std::move(services)),
      partitions_(partitions),
      store_(std::move(store)),
      bucket_(services_.env, store_.get()),
      check_(bucket_, services_.metadata, services_.cluster_id, services_.self, services_.has_declared_snapshot),
      cache_(bucket_, option("weir.tier.memory.bytes") - kUploadMemory, services_.stop),
      tasks_(services_.env.executor) {
  bucket_.access = option("weir.tier.read.only") != 0 ? BucketAccess::kRead : BucketAccess::kPending;
  is_closed_.set();
}

TierManager::~TierManager() {
  tasks_.abandon();
  partitions_.set_remote_logs(nullptr);
  partitions_.for_each([](replication::Partition& partition) { partition.set_remote(nullptr); });
}

int64_t TierManager::option(std::string_view name) const {
  return metadata::effective_broker_number({*services_.metadata.image(), services_.config, services_.self}, name);
}

void TierManager::start() {
  if (is_read_only_restore(services_.metadata.image()->offset)) {
    bucket_.access = BucketAccess::kRead;
    services_.env.log.info("tiered storage is read-only, because this cluster was restored with --read-only");
  }
  partitions_.set_remote_logs(this);
  if (store_ == nullptr) return;
  check_.start(storage::duration_of_ms(option("remote.log.manager.task.interval.ms")));
  is_closed_.reset();
  tasks_.spawn(&maintain, this);
  tasks_.spawn(&check_bucket, this);
}

Task<void> TierManager::close() {
  runtime::Executor& executor = services_.env.executor;
  is_closing_.set();
  (void)co_await is_closed_.wait(executor, Deadline::at(executor.now() + kBucketCloseTimeout));
}

Task<void> TierManager::join() {
  (void)co_await tasks_.join();
  (void)co_await cache_.join();
}

Task<void> TierManager::check_bucket(TierManager* self) {
  runtime::Executor& executor = self->services_.env.executor;
  const runtime::StopToken& stop = self->services_.stop;
  while (!self->is_closing_.is_set() && !stop.stop_requested()) {
    const BucketAccess before = self->bucket_.access;
    const Duration interval = co_await self->check_.update();
    if (self->bucket_.access != before) {
      self->partitions_.for_each([](const replication::Partition& partition) {
        if (partition.remote() != nullptr) static_cast<TieredPartition&>(*partition.remote()).wake();
      });
    }
    (void)co_await self->is_closing_.wait(executor, Deadline::at(executor.now() + interval), stop);
  }
  if (!stop.stop_requested()) co_await self->check_.close();
  self->is_closed_.set();
}

Task<void> TierManager::maintain(TierManager* self) {
  runtime::Executor& executor = self->services_.env.executor;
  do {
    self->bucket_.upload_rate.set_limit(self->option("remote.log.manager.copy.max.bytes.per.second"));
    self->bucket_.download_rate.set_limit(self->option("remote.log.manager.fetch.max.bytes.per.second"));
    self->cache_.drop_idle();
  } while (co_await runtime::sleep_until(executor, executor.now() + kMaintenanceInterval, self->services_.stop));
}

void TierManager::update(replication::Partition& partition, const metadata::Partition& state,
                         const metadata::MetadataImage& image) {
  const bool was_tiered = partition.remote() != nullptr || partition.log().is_tiered();
  if (!was_tiered && image.topic_config(partition.name().topic).find("remote.storage.enable") == nullptr) return;
  const TierConfig config =
      tier_config_of({image, services_.config, services_.self}, partition, bucket_.access == BucketAccess::kRead);
  // Under Apache Kafka's controllers, the option refers to Kafka's plug-ins.
  if (!was_tiered && (!config.is_enabled() || metadata::is_led_by_weir(image) == false)) return;
  if (partition.remote() == nullptr) {
    const std::string directory = partition_directory(services_.cluster_id, partition.topic_id(), partition.name().partition);
    const auto tiered = std::make_shared<TieredPartition>(partition, bucket_, check_, cache_, services_.codecs, directory);
    if (partition.rules().keys_required && config.is_enabled())
      services_.env.log.error("log {}: a tiered topic is not compacted; set its cleanup.policy to delete",
                              partition.log().path());
    partition.set_remote(tiered);
    tasks_.spawn(&TieredPartition::run, tiered);
  }
  static_cast<TieredPartition&>(*partition.remote()).update(config, state);
}

void TierManager::add_metrics(std::string& text) const {
  struct TopicBytes {
    int64_t tiered = 0;
    int64_t pending = 0;
  };
  std::map<std::string, TopicBytes> topics;
  int64_t failing = 0;
  Duration lag{0};
  partitions_.for_each([&](const replication::Partition& partition) {
    if (partition.remote() == nullptr) return;
    const replication::RemoteStatus status = partition.remote()->status();
    failing += status.error.empty() && status.read_error.empty() ? 0 : 1;
    lag = std::max(lag, status.waiting);
    if (!partition.is_leader()) return;
    TopicBytes& bytes = topics[fmt::format("topic=\"{}\"", partition.name().topic)];
    bytes.tiered += std::max<int64_t>(0, status.tiered_bytes);
    bytes.pending += status.pending_bytes;
  });
  MetricRows tiered(text, "kafka_server_brokertopicmetrics_remotelogsizebytes", "gauge",
                    "Tiered bytes of the partitions that this broker leads.");
  for (const auto& [labels, bytes] : topics) tiered.add(labels, bytes.tiered);
  MetricRows pending(text, "weir_tier_pending_bytes", "gauge", "Bytes that are not uploaded yet, including the active segments.");
  for (const auto& [labels, bytes] : topics) pending.add(labels, bytes.pending);
  const auto counter = [&](std::string_view name, std::string_view help, int64_t value) {
    add_metric(text, fmt::format("kafka_server_brokertopicmetrics_remote{}_total", name), "counter", help, value);
  };
  counter("copybytes", "Bytes uploaded to tiered storage.", bucket_.uploads.bytes);
  counter("copyrequests", "Uploads of segments.", bucket_.uploads.requests);
  counter("copyerrors", "Failed uploads of segments.", bucket_.uploads.errors);
  counter("fetchbytes", "Bytes downloaded from tiered storage.", bucket_.downloads.bytes);
  counter("fetchrequests", "Downloads from tiered storage.", bucket_.downloads.requests);
  counter("fetcherrors", "Failed or corrupt downloads.", bucket_.downloads.errors);
  counter("deleterequests", "Deletions of tiered segments.", bucket_.deletions.requests);
  counter("deleteerrors", "Failed deletions of tiered segments.", bucket_.deletions.errors);
  add_metric(text, "weir_tier_failing_partitions", "gauge", "Replicas with an error of tiered storage.", failing);
  add_metric(text, "weir_tier_lag_seconds", "gauge", "The longest time for which a replica has had work pending.", lag / 1s);
  add_metric(text, "weir_tier_cache_bytes", "gauge", "Memory for downloads from tiered storage.", cache_.used_bytes());
}

}  // namespace weir::tier
