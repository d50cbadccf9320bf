#include "weir/node/recovery/declared_snapshot.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/client/admin.h"
#include "weir/client/epoch_ends.h"
#include "weir/client/recoveries.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/recoveries.h"
#include "weir/metadata/topic_config.h"
#include "weir/node/broker.h"
#include "weir/node/loopback_transport.h"
#include "weir/node/recovery/snapshot_marker.h"
#include "weir/server/context.h"

namespace weir::node {
namespace {

class SnapshotRecorder final : public Component {
 public:
  SnapshotRecorder(NodeContext& context, const Broker& broker)
      : context_(context), broker_(broker), env_(context.named("recovery")), tasks_(env_.executor) {}

  Task<Result<void>> check() override {
    WEIR_CO_TRY(marker_, co_await read_snapshot_marker(env_.disk, directory()));
    if (marker_) context_.declared_snapshot = marker_->number;
    co_return Result<void>();
  }

  Task<Result<void>> serve() override {
    if (!marker_) co_return Result<void>();
    id_ = env_.random.uuid();
    if (context_.options.is_broker) {
      transport_.emplace(context_, broker_.services(), "weir-recovery");
      cluster_.emplace(context_.named("recovery", context_.to_brokers), transport_->node_client());
    }
    tasks_.spawn(&run, this);
    co_return Result<void>();
  }

  Task<Result<void>> stop() override {
    stop_.request_stop();
    (void)co_await tasks_.join();
    if (cluster_) co_await cluster_->shut_down();
    co_return Result<void>();
  }

 private:
  static constexpr Duration kPause = 100ms;
  static constexpr Duration kRequestTimeMax = 10s;
  static constexpr Duration kTurnTime = 10s;
  static constexpr Duration kWarningInterval = 30s;
  static constexpr int64_t kEarliestLocal = -4;
  static constexpr int64_t kLatestTiered = -5;

  const std::string& directory() const { return context_.options.logs.dirs.front(); }
  metadata::ImageRef image() const { return broker_.services().metadata.image(); }
  bool is_recorded() const { return is_snapshot_recorded(metadata::all_recoveries(*image()), marker_->number); }
  client::Patience patience() const { return {Deadline::at(env_.executor.now() + kRequestTimeMax), stop_.token()}; }

  static Task<void> run(SnapshotRecorder* self) {
    runtime::Environment& env = self->env_;
    const std::string path = snapshot_marker_path(self->directory());
    for (MonoTime next_warning = env.executor.now() + kWarningInterval; !self->is_recorded();) {
      Result<void> step;
      if (self->cluster_) step = co_await self->record();
      const Result<void> slept = co_await runtime::sleep_until(env.executor, env.executor.now() + kPause, self->stop_.token());
      if (!slept) co_return;
      if (step || env.executor.now() < next_warning) continue;
      next_warning = env.executor.now() + kWarningInterval;
      env.log.warning(
          "the snapshot cannot be recorded yet, and SQL stays on hold: {}; start all nodes from their snapshots, or if this node "
          "has joined the original cluster, stop it and delete {}",
          step.error().describe(), path);
    }
    self->context_.declared_snapshot = 0;
    env.log.info("this cluster was started from a snapshot; see weir recovery status");
    Result<void> removed = co_await env.disk.remove(path);
    if (removed) removed = co_await env.disk.sync_directory(self->directory());
    if (!removed) env.log.warning("cannot delete {}, which the next start does: {}", path, removed.error().describe());
  }

  // The active controller goes first, because the cluster continues from its metadata. It may lack a marker, or be no broker.
  Duration turn_delay() const {
    const metadata::ImageRef now = image();
    const BrokerId self = context_.options.server.node_id;
    if (now->controller_id == self) return {};
    int64_t earlier = now->is_alive(now->controller_id) ? 1 : 0;
    for (const auto& [id, broker] : now->brokers) earlier += id < self && id != now->controller_id && !broker->fenced ? 1 : 0;
    return kTurnTime * earlier;
  }

  Task<Result<void>> record() {
    if (is_stored_) co_return Result<void>();
    for (; next_topic_ < marker_->topics.size(); ++next_topic_) WEIR_CO_CHECK(co_await add_fork(&marker_->topics[next_topic_]));
    WEIR_CO_CHECK(metadata::check_recovery_support(*image(), {}));
    if (!ready_at_) ready_at_ = env_.executor.now();
    if (env_.executor.now() < *ready_at_ + turn_delay() || is_recorded()) co_return Result<void>();
    const Recoveries known = metadata::all_recoveries(*image());
    const Recovery* const open = open_recovery(known);
    const Recovery recovery{.id = id_,
                            .kind = RecoveryKind::kSnapshot,
                            .number = std::max(next_recovery_number(known), marker_->number),
                            .began_at = env_.clock.wall_ms(),
                            .is_open = true,
                            .is_drill = open != nullptr && open->is_drill,
                            .has_sql_state = true,
                            .topics = forks_};
    WEIR_CO_CHECK(co_await client::store_recovery_entries(*cluster_, recovery_entries(recovery), patience()));
    is_stored_ = true;
    co_return Result<void>();
  }

  // A mirrored topic continues with the records of its source, and does not fork.
  Task<Result<void>> add_fork(const SnapshotMarker::Topic* noted) {
    const metadata::ImageRef now = image();
    const metadata::Topic* const topic = now->topic(noted->id);
    const std::optional<MirrorTopic> mirrored = metadata::find_mirror_topic(*now, noted->id);
    if (topic == nullptr || (mirrored && mirrored->is_read_only())) co_return Result<void>();
    std::map<PartitionIndex, LeaderEpoch> epochs;
    for (const auto& [index, partition] : topic->partitions) {
      if (epochs.size() == noted->epochs.size()) break;
      const LeaderEpoch last = noted->epochs[epochs.size()];
      if (partition->leader == kNoBroker || partition->leader_epoch <= last)
        co_return fail(ErrorCode::kLeaderNotAvailable, fmt::format("{}-{} has no new leader", topic->name, index));
      epochs[index] = last;
    }
    const metadata::ConfigContext config{*now, context_.options.static_config, context_.options.server.node_id};
    const bool is_tiered = metadata::effective_topic_number(config, now->topic_config(topic->name), "remote.storage.enable") != 0;
    const auto partitions = co_await find_forks(topic->name, std::move(epochs), is_tiered);
    if (!partitions) co_return fail(partitions.error().within(fmt::format("topic \"{}\"", topic->name)));
    forks_.push_back({.name = topic->name, .id = topic->id, .original_id = topic->id, .partitions = *partitions});
    co_return Result<void>();
  }

  Task<Result<std::vector<PartitionFork>>> find_forks(std::string name, std::map<PartitionIndex, LeaderEpoch> epochs,
                                                      bool is_tiered) {
    cluster_->forget(name);
    WEIR_CO_TRY(const client::TopicPtr topic, co_await cluster_->topic(name, patience()));
    for (const auto& [index, last] : epochs) {
      const client::Partition* const partition = topic->partition(index);
      if (partition == nullptr || partition->leader_epoch <= last) co_return fail(ErrorCode::kUnknownLeaderEpoch);
    }
    // A leader that continues after the bucket's later records has done so once it knows them. Its local log then starts after
    // those, whose epochs may have the same numbers as the new ones.
    std::vector<client::PartitionOffset> local_starts;
    if (is_tiered) {
      client::Admin admin(*cluster_);
      WEIR_CO_CHECK(co_await admin.list_offsets(name, {}, kLatestTiered, patience()));
      WEIR_CO_TRY(local_starts, co_await admin.list_offsets(name, {}, kEarliestLocal, patience()));
    }
    WEIR_CO_TRY(const auto ends, co_await client::find_epoch_ends(&*cluster_, topic, std::move(epochs), patience()));
    std::vector<PartitionFork> forks;
    for (const auto& [index, epoch] : ends) {
      if (epoch.end == kNoOffset) co_return fail(ErrorCode::kUnknownLeaderEpoch);
      const Offset local_start = forks.size() < local_starts.size() ? local_starts[forks.size()].offset : Offset(0);
      forks.push_back({.offset = std::max(epoch.end, local_start)});
    }
    co_return forks;
  }

  NodeContext& context_;
  const Broker& broker_;
  runtime::Environment env_;
  std::optional<SnapshotMarker> marker_;
  Uuid id_;
  size_t next_topic_ = 0;  // of the marker
  std::vector<TopicFork> forks_;
  std::optional<MonoTime> ready_at_;  // when all forks were known
  bool is_stored_ = false;
  runtime::StopSource stop_;
  std::optional<LoopbackTransport> transport_;
  std::optional<client::Cluster> cluster_;
  runtime::TaskGroup tasks_;
};

}  // namespace

bool has_unrecorded_snapshot(const NodeContext& context, const metadata::MetadataImage& image) {
  return context.declared_snapshot != 0 && !is_snapshot_recorded(metadata::all_recoveries(image), context.declared_snapshot);
}

std::unique_ptr<Component> make_snapshot_recorder(NodeContext& context, const Broker& broker) {
  return std::make_unique<SnapshotRecorder>(context, broker);
}

}  // namespace weir::node
