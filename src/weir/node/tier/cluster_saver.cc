#include "weir/node/tier/cluster_saver.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/balance/round.h"
#include "weir/balance/survey.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/recoveries.h"
#include "weir/node/broker.h"
#include "weir/node/loopback_transport.h"
#include "weir/node/tier/saved_parts.h"
#include "weir/node/tier_store.h"
#include "weir/protocol/weir/tier_state.h"
#include "weir/server/context.h"
#include "weir/tier/cluster/cluster_store.h"
#include "weir/tier/cluster/generation.h"
#include "weir/tier/tier_manager.h"

namespace weir::node {
namespace {

BrokerId saving_broker(const metadata::MetadataImage& image) {
  if (image.is_alive(image.controller_id)) return image.controller_id;
  for (const auto& [id, broker] : image.brokers) {
    if (!broker->fenced) return id;
  }
  return kNoBroker;
}

bool changes_saved_metadata(const metadata::MetadataDelta& delta) {
  const auto is_resized = [&](Uuid id) {
    const metadata::Topic* const before = delta.before().topic(id);
    const metadata::Topic* const after = delta.after().topic(id);
    return before == nullptr || after == nullptr || before->partition_count() != after->partition_count();
  };
  const auto is_in_new_phase = [&](Uuid id) {
    return metadata::find_mirror_topic(delta.before(), id) != metadata::find_mirror_topic(delta.after(), id);
  };
  if (std::ranges::any_of(delta.touched_topics(), is_in_new_phase)) return true;
  return delta.acls_changed() || delta.scram_changed() || std::ranges::any_of(delta.touched_topics(), is_resized) ||
         std::ranges::count(delta.changed_configs(), metadata::ConfigResourceType::kTopic, &metadata::ConfigResource::type) > 0;
}

// Whether the object is that of the original of a snapshot, which the operator has declared to be gone.
bool is_saved_by_former_original(const tier::ClusterObject& object, const metadata::MetadataImage& image) {
  const Recoveries known = metadata::all_recoveries(image);
  if (known.empty() || known.back().kind != RecoveryKind::kSnapshot || known.back().is_open) return false;
  const Result<metadata::MetadataImage> saved = object.image();
  return saved && std::ranges::count(metadata::all_recoveries(*saved), known.back().id, &Recovery::id) == 0;
}

class ClusterSaver final : public Component, private metadata::MetadataSubscriber {
 public:
  ClusterSaver(NodeContext& context, const Broker& broker)
      : context_(context),
        broker_(broker),
        env_(context.named("tier")),
        writes_(context.metrics.counter("weir_tier_cluster_writes_total", "Writes of the cluster object to tiered storage.")),
        errors_(context.metrics.counter("weir_tier_cluster_errors_total",
                                        "Failures to save the cluster object completely, or to remove deleted topics.")),
        tasks_(env_.executor) {}

  Task<Result<void>> serve() override {
    const NodeOptions& options = context_.options;
    if (!options.is_broker || broker_.tier().bucket().access == tier::BucketAccess::kRead) co_return Result<void>();
    // Requests to the broker's store are canceled only after this component has stopped.
    WEIR_CO_TRY(objects_, co_await open_tier_store(env_, options.static_config, stop_.token()));
    if (objects_ == nullptr) co_return Result<void>();
    store_.emplace(env_, *objects_, options.server.cluster_id);
    transport_.emplace(context_, broker_.services(), "weir-tier");
    cluster_.emplace(context_.named("tier", context_.to_brokers), transport_->node_client());
    co_await service().subscribe(*this);
    tasks_.spawn(&run, this);
    co_return Result<void>();
  }

  Task<Result<void>> stop() override {
    if (!cluster_) co_return Result<void>();
    service().unsubscribe(*this);
    stop_.request_stop();
    (void)co_await tasks_.join();
    co_await cluster_->shut_down();
    co_return Result<void>();
  }

 private:
  static constexpr int64_t kIntervalMinMs = 500;
  static constexpr int64_t kIntervalMaxMs = 60'000;
  static constexpr Duration kRetryPause = 5s;
  static constexpr Duration kPartTimeout = 15s;
  static constexpr Duration kPublishTimeout = 10s;
  // A former leader can complete an upload after the sweep.
  static constexpr int64_t kMarkLifetimeMs = 7 * 86'400'000;

  metadata::MetadataService& service() const { return broker_.services().metadata; }
  metadata::ConfigContext config_of(const metadata::MetadataImage& image) const {
    return {image, context_.options.static_config, context_.options.server.node_id};
  }
  bool is_active(const metadata::MetadataImage& image) const {
    return saving_broker(image) == context_.options.server.node_id && metadata::is_led_by_weir(image) != false;
  }
  std::chrono::milliseconds interval() const {
    const int64_t task_ms =
        metadata::effective_broker_number(config_of(*service().image()), "remote.log.manager.task.interval.ms");
    return std::chrono::milliseconds(2 * std::clamp(task_ms, kIntervalMinMs / 2, kIntervalMaxMs / 2));
  }

  Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override {
    if (is_active(*image) && (!is_active(delta.before()) || changes_saved_metadata(delta))) {
      changed_at_ = image->offset;
      has_work_.set();
    }
    co_return;
  }

  static Task<void> run(ClusterSaver* self) {
    runtime::Executor& executor = self->env_.executor;
    const runtime::StopToken stop = self->stop_.token();
    while (!stop.stop_requested()) {
      const MonoTime began = executor.now();
      MonoTime due = began + self->interval();
      if (self->service().image()->offset >= self->changed_at_) self->has_work_.reset();
      if (self->broker_.tier().check().is_writable() == false) {
        due = began;
      } else if (self->is_active(*self->service().image())) {
        Result<void> parts;
        const Result<void> stored = co_await self->save_and_sweep(due, parts);
        if (stop.stop_requested()) break;
        const Result<void> done = stored ? parts : stored;
        self->report(done);
        co_await self->publish(stored);
        if (!done) due = std::min(due, executor.now() + kRetryPause);
      }
      // Continuous changes of a large cluster must not keep the node busy.
      const MonoTime now = executor.now();
      const MonoTime earliest =
          std::max(began + std::chrono::milliseconds(kIntervalMinMs), std::min(due, now + 4 * (now - began)));
      (void)co_await runtime::sleep_until(executor, earliest, stop);
      (void)co_await self->has_work_.wait(executor, Deadline::at(due), stop);
    }
  }

  void report(const Result<void>& outcome) {
    const ErrorCode code = outcome ? ErrorCode::kNone : outcome.error().code();
    if (!outcome) errors_.add();
    if (std::exchange(last_error_, code) == code) return;
    if (outcome)
      env_.log.info("the cluster object is up to date again");
    else
      env_.log.warning("cannot update the cluster object in {}: {}", objects_->location(), outcome.error().describe());
  }

  // For weir doctor. A single failure is normal while another node takes over. The next save repeats a request that fails.
  Task<void> publish(Result<void> outcome) {
    const bool had_failed = std::exchange(has_failed_, !outcome);
    const std::string* const published = balance::cluster_config(*service().image()).find(kTierSaveErrorKey);
    balance::ConfigEdits edits;
    if (outcome) {
      if (published != nullptr) edits.set_cluster_wide(kTierSaveErrorKey, std::nullopt);
    } else if (had_failed || is_superseded_) {
      const std::string start =
          fmt::format("{} broker {} ", static_cast<int>(outcome.error().code()), context_.options.server.node_id);
      if (published == nullptr || !published->starts_with(start)) {
        edits.set_cluster_wide(kTierSaveErrorKey, fmt::format("{}cannot update the cluster object in {}: {}", start,
                                                              objects_->location(), outcome.error().describe()));
      }
    }
    if (edits.empty()) co_return;
    metadata::ControllerLink& link = service();
    const rpc::Patience patience{Deadline::at(env_.executor.now() + kPublishTimeout), stop_.token()};
    (void)co_await link.send(edits.request(), patience);
  }

  Result<void> check_writable() const {
    WEIR_TRY(const bool is_writable, broker_.tier().check().is_writable());
    if (!is_writable) return fail(ErrorCode::kUnavailable, "the object store has become read-only");
    return {};
  }

  Task<Result<tier::ClusterObject>> load() {
    if (is_superseded_) co_return fail(tier::superseded_by_restore());
    WEIR_CO_CHECK(check_writable());
    Result<tier::ClusterObject> object = co_await store_->load();
    if (!object && object.error().code() == ErrorCode::kNotFound) co_return tier::ClusterObject();
    if (!object) co_return object;
    const Offset own = service().image()->offset;
    is_superseded_ = tier::generation_of(object->metadata_offset) > tier::generation_of(own);
    if (is_superseded_) co_return fail(tier::superseded_by_restore());
    if (object->metadata_offset > own && !is_saved_by_former_original(*object, *service().image()))
      co_return fail(ErrorCode::kStaleControllerEpoch, "it has newer metadata than this node");
    co_return object;
  }

  Task<Result<void>> read_parts(tier::ClusterObject& object) {
    Result<void> outcome;
    const auto patience = [&] { return client::Patience{Deadline::at(env_.executor.now() + kPartTimeout), stop_.token()}; };
    const auto update = [&](auto& part, auto& content, std::string_view name) {
      if (content)
        part = {object.written_at, std::move(*content)};
      else
        outcome = fail(content.error().within(fmt::format("it keeps the previous {}", name)));
    };
    SavedPartReader reader(*cluster_, service());
    auto groups = co_await reader.groups(patience());
    auto schemas = co_await reader.schemas(patience());
    auto sql = co_await reader.sql(context_.options.engine.dir, object.sql.content, patience());
    object.written_at = env_.clock.wall_ms();
    update(object.groups, groups, "committed offsets");
    update(object.schemas, schemas, "schemas");
    update(object.sql, sql, "SQL definitions");
    co_return outcome;
  }

  // Failures to read from the cluster itself go to `parts`.
  Task<Result<void>> save_and_sweep(MonoTime until, Result<void>& parts) {
    WEIR_CO_TRY(tier::ClusterObject object, co_await load());
    WEIR_CO_TRY(const std::set<Uuid> topics, co_await store_->topics());
    parts = co_await read_parts(object);
    if (stop_.stop_requested()) co_return fail(ErrorCode::kCancelled);
    const metadata::ImageRef image = service().image();
    const auto set_image = [&] { return object.set_image(config_of(*image)); };
    WEIR_CO_CHECK(co_await env_.offload.run(env_.executor, set_image));
    std::erase_if(object.deleted_topics, [&](const auto& mark) {
      return !topics.contains(mark.first) && object.written_at - mark.second > kMarkLifetimeMs;
    });
    object.interval_ms = interval().count();
    WEIR_CO_CHECK(check_writable());
    WEIR_CO_CHECK(co_await store_->replace(object));
    writes_.add();

    for (const Uuid id : topics) {
      if (object.deleted_topics.contains(id)) {
        WEIR_CO_CHECK(check_writable());
        const Result<bool> is_done = co_await store_->sweep(id, until, stop_.token());
        if (!is_done) co_return fail(is_done.error().within("removing the objects of the deleted topic " + id.text()));
        if (!*is_done) break;
      } else if (image->topic(id) == nullptr && ++unknown_[id] == 2) {  // at first, the image may be behind
        env_.log.warning("keeping the objects of the unknown topic ID {}, whose deletion is not recorded; see weir tier check",
                         id.text());
      }
    }
    std::erase_if(unknown_, [&](const auto& one) { return !topics.contains(one.first); });
    co_return Result<void>();
  }

  NodeContext& context_;
  const Broker& broker_;
  runtime::Environment env_;
  Counter& writes_;
  Counter& errors_;
  runtime::StopSource stop_;
  std::unique_ptr<s3::ObjectStore> objects_;
  std::optional<tier::ClusterStore> store_;
  std::optional<LoopbackTransport> transport_;
  std::optional<client::Cluster> cluster_;
  std::map<Uuid, int64_t> unknown_;  // how often each was seen
  runtime::Event has_work_;
  Offset changed_at_ = kNoOffset;
  ErrorCode last_error_ = ErrorCode::kNone;
  bool has_failed_ = false;
  bool is_superseded_ = false;
  runtime::TaskGroup tasks_;
};

}  // namespace

std::unique_ptr<Component> make_cluster_saver(NodeContext& context, const Broker& broker) {
  return std::make_unique<ClusterSaver>(context, broker);
}

}  // namespace weir::node
